package io.concordkv.cli.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.scan.ScannedShard;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.WatchPosition;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Compares a scan over shards in memory with one sorted set, while other clients write.
final class MergedScanProperty {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /// A shard that keeps its keys at each revision.
  private static final class MemoryShard {
    final List<TreeSet<ByteString>> revisions = new ArrayList<>(List.of(new TreeSet<>(ORDER)));
    int sentPairs;

    void put(ByteString key) {
      var next = new TreeSet<>(revisions.getLast());
      next.add(key);
      revisions.add(next);
    }

    CompletableFuture<RangeResponse> range(RangeRequest request) {
      int revision =
          request.getRevision() == 0 ? revisions.size() - 1 : (int) request.getRevision() - 1;
      var found =
          revisions.get(revision).tailSet(request.getKey(), true).stream()
              .filter(key -> ORDER.compare(key, request.getRangeEnd()) < 0)
              .toList();
      var page = found.stream().limit(request.getLimit()).toList();
      sentPairs += page.size();
      var response =
          RangeResponse.newBuilder().setCount(found.size()).setMore(page.size() < found.size());
      response.getHeaderBuilder().setRevision(revision + 1);
      page.forEach(key -> response.addKvs(KeyValue.newBuilder().setKey(key)));
      return CompletableFuture.completedFuture(response.build());
    }
  }

  private static ByteString key(Gen gen) {
    return ByteString.copyFromUtf8(Integer.toString(gen.below(100_000)));
  }

  @Test
  void a_scan_merges_the_shards_as_of_its_begin() {
    Gen.check(40, MergedScanProperty::scan);
  }

  private static void scan(Gen gen) {
    var shards = new ArrayList<MemoryShard>();
    for (int i = gen.between(2, 200); i > 0; i--) {
      shards.add(new MemoryShard());
    }
    for (int i = gen.below(800); i > 0; i--) {
      put(shards, key(gen));
    }
    var range = PrefixRange.of(Integer.toString(gen.below(10)));
    Set<ByteString> expected = new TreeSet<>(ORDER);
    for (var shard : shards) {
      shard.revisions.getLast().stream()
          .filter(key -> key.startsWith(range.key()))
          .forEach(expected::add);
    }

    var scan =
        new KeyScan(
            shards.stream()
                .map(shard -> new ScannedShard(WatchPosition.getDefaultInstance(), shard::range))
                .toList(),
            CompletableFuture::join,
            range);
    var found = new ArrayList<ByteString>();
    for (var pair : scan) {
      found.add(pair.getKey());
      put(shards, key(gen));
    }

    assertThat(found).containsExactlyElementsOf(expected);
    assertThat(scan.cursor()).hasSameSizeAs(shards);
  }

  /// Each key has one shard.
  private static void put(List<MemoryShard> shards, ByteString key) {
    shards.get(Math.floorMod(key.hashCode(), shards.size())).put(key);
  }

  @Test
  void a_scan_fetches_pages_only_when_it_needs_them() {
    var shards = List.of(new MemoryShard(), new MemoryShard());
    for (int i = 0; i < 2; i++) {
      var keys = new TreeSet<>(ORDER);
      for (int number = 0; number < 10_000; number++) {
        keys.add(ByteString.copyFromUtf8("%05d/%d".formatted(number, i)));
      }
      shards.get(i).revisions.add(keys);
    }
    var pairs =
        new KeyScan(
                shards.stream()
                    .map(
                        shard -> new ScannedShard(WatchPosition.getDefaultInstance(), shard::range))
                    .toList(),
                CompletableFuture::join,
                PrefixRange.of("0"))
            .iterator();
    for (int i = 0; i < 5000; i++) {
      pairs.next();
    }
    assertThat(shards)
        .allSatisfy(shard -> assertThat(shard.sentPairs).isBetween(2500, 2500 + KeyScan.PAGE));
  }
}
