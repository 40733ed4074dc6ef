package io.concordkv.index;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.real.RealEnv;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.IndexDeclaration;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.proto.v1.SearchHit;
import io.concordkv.proto.v1.SearchRequest;
import io.concordkv.proto.v1.SearchResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A [ReplicaIndex] with the key-value pairs that complete its hits, in place of a server.
final class SearchedPairs implements AutoCloseable {
  final ReplicaIndex index;

  private final IndexSchema schema;
  private final Map<String, String> values = new HashMap<>();

  SearchedPairs(Path directory, IndexField... fields) throws IOException {
    schema = new IndexSchema(IndexDeclaration.newBuilder().addAllFields(List.of(fields)).build());
    var files = new IndexFiles(RealEnv.filesIn(directory), 16, () -> 0);
    index = new ReplicaIndex(schema, files, "index", 4 << 20, Runnable::run);
  }

  static IndexField text(String path, String language) {
    return IndexField.newBuilder()
        .setPath(path)
        .setType(IndexField.Type.TEXT)
        .setLanguage(language)
        .build();
  }

  static String key(SearchHit hit) {
    return hit.getKv().getKey().toStringUtf8();
  }

  void put(String key, String value) throws IOException {
    values.put(key, value);
    index.put(Bytes.of(key), Bytes.of(value));
  }

  /// @param readable null: all keys
  SearchResponse search(SearchRequest request, @Nullable List<TermRange> readable)
      throws IOException {
    var account = MemoryBudget.ofHeap(1 << 30).account(MemoryUse.QUERIES, "");
    try (var view = index.view();
        var memory = new QueryAllowance(account, () -> false)) {
      var hits = new MergedHits(schema, request, memory);
      hits.add(1, view.search(request, readable, memory).build());
      for (var key : hits.keys().getOrDefault(1L, List.of())) {
        var value = ByteString.copyFromUtf8(values.getOrDefault(key.toStringUtf8(), ""));
        hits.add(KeyValue.newBuilder().setKey(key).setValue(value).build());
      }
      return hits.page();
    }
  }

  @Override
  public void close() throws IOException {
    index.close();
  }
}
