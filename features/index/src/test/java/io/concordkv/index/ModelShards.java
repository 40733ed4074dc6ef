package io.concordkv.index;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.real.RealEnv;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.AggregateRequest;
import io.concordkv.proto.v1.AggregateResponse;
import io.concordkv.proto.v1.SearchRequest;
import io.concordkv.proto.v1.SearchResponse;
import io.concordkv.testkit.Gen;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Random items in the indexes of one to three shards, after updates, deletions and a restart.
final class ModelShards implements AutoCloseable {
  private final SortedMap<String, ModelItem> items = new TreeMap<>();
  private final List<ReplicaIndex> indexes = new ArrayList<>();
  private final List<IndexView> views = new ArrayList<>();

  /// A few large values fill a page of hits.
  private final MemoryAccount account =
      MemoryBudget.ofHeap(64 << 20).account(MemoryUse.QUERIES, "");

  ModelShards(Gen gen, Path directory, int keys) {
    var files = new IndexFiles(RealEnv.filesIn(directory), 64, () -> 0);
    int shards = 1 + (int) (gen.seed() % 3);
    try {
      for (int shard = 0; shard < shards; shard++) {
        var own =
            IntStream.iterate(shard, i -> i < keys, i -> i + shards)
                .mapToObj(i -> "k" + i)
                .toList();
        fill(gen, files, "index" + gen.seed() + "-" + shard, own);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void fill(Gen gen, IndexFiles files, String name, List<String> keys) throws IOException {
    try (var index = new ReplicaIndex(ModelItem.SCHEMA, files, name, 4 << 20, Runnable::run)) {
      change(gen, index, keys, 1);
      index.commit();
      // The restart loses these changes, and the comparison finds them.
      change(gen, index, keys, 4);
    }
    var index = new ReplicaIndex(ModelItem.SCHEMA, files, name, 4 << 20, Runnable::run);
    indexes.add(index);
    var comparison = index.compare();
    for (var page :
        items.values().stream()
            .filter(item -> keys.contains(item.key()))
            .gather(Gatherers.windowFixed(7))
            .toList()) {
      var pairs = new TreeMap<Bytes, Bytes>();
      page.forEach(item -> pairs.put(Bytes.of(item.key()), item.value()));
      comparison.add(pairs);
    }
    comparison.end();
    change(gen, index, keys, 6);
    views.add(index.view());
  }

  private void change(Gen gen, ReplicaIndex index, List<String> keys, int oneIn)
      throws IOException {
    for (var key : keys.stream().filter(_ -> gen.oneIn(oneIn)).toList()) {
      if (gen.oneIn(5)) {
        items.remove(key);
        index.delete(Bytes.of(key));
      } else {
        var item = ModelItem.draw(gen, key);
        items.put(key, item);
        index.put(Bytes.of(key), item.value());
      }
    }
  }

  /// The model's result, in key order.
  List<ModelItem> matching(ModelQuery query) {
    return items.values().stream().filter(query.matches()).toList();
  }

  ModelItem item(ByteString key) {
    return Objects.requireNonNull(items.get(key.toStringUtf8()), "the key exists");
  }

  private QueryAllowance allowance() {
    return new QueryAllowance(account, () -> false);
  }

  SearchResponse search(SearchRequest request, @Nullable List<TermRange> readable) {
    try (var memory = allowance()) {
      var hits = new MergedHits(ModelItem.SCHEMA, request, memory);
      for (var view : hits.needsWords() ? views : List.<IndexView>of()) {
        try (var step = allowance()) {
          hits.addWords(view.words(request.getQuery(), readable, step).getWords());
        }
      }
      var ofShards = hits.shardRequest();
      for (int shard = 0; shard < views.size(); shard++) {
        try (var step = allowance()) {
          hits.add(shard, views.get(shard).search(ofShards, readable, step).build());
        }
      }
      hits.keys().values().stream()
          .flatMap(List::stream)
          .forEach(key ->
              hits.add(
                  KeyValue.newBuilder()
                      .setKey(key)
                      .setValue(
                          hits.needsValues()
                              ? ByteString.copyFrom(item(key).value().toByteBuffer())
                              : ByteString.EMPTY)
                      .build()));
      return hits.page();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  AggregateResponse aggregate(
      AggregateRequest request, int slices, @Nullable List<TermRange> readable) {
    try (var memory = allowance()) {
      var groups = new MergedGroups(ModelItem.SCHEMA, request, memory);
      for (int slice = 0; slice < slices; slice++) {
        if (slice > 0) {
          var previous = groups;
          groups = new MergedGroups(ModelItem.SCHEMA, request, memory);
          groups.continueAfter(previous);
        }
        for (var view : views) {
          try (var step = allowance()) {
            groups.add(view.aggregate(request, slice, slices, readable, step).build());
          }
        }
      }
      return groups.rows();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    try {
      for (int shard = 0; shard < views.size(); shard++) {
        views.get(shard).close();
        indexes.get(shard).close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
