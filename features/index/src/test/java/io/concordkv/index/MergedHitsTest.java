package io.concordkv.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.proto.v1.IndexDeclaration;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.proto.v1.SearchRequest;
import io.concordkv.proto.v1.ShardQueryResponse;
import java.util.List;
import org.apache.lucene.util.BytesRef;
import org.junit.jupiter.api.Test;

class MergedHitsTest {
  private static int hitsOfPage(int valueBytes, boolean keysOnly) {
    var schema =
        new IndexSchema(
            IndexDeclaration.newBuilder()
                .addFields(IndexField.newBuilder().setPath("$").setType(IndexField.Type.TEXT))
                .build());
    var answer = ShardQueryResponse.newBuilder();
    for (int i = 0; i < 500; i++) {
      answer
          .addValueBytes(valueBytes)
          .addHitsBuilder()
          .addValues(OrderedBytes.of(new BytesRef("k" + i)));
    }
    try (var memory =
        new QueryAllowance(
            MemoryBudget.ofHeap(256 << 20).account(MemoryUse.QUERIES, ""), () -> false)) {
      var hits =
          new MergedHits(
              schema,
              SearchRequest.newBuilder().setLimit(500).setKeysOnly(keysOnly).build(),
              memory);
      hits.add(1, answer.build());
      return hits.keys().values().stream().mapToInt(List::size).sum();
    }
  }

  @Test
  void a_page_of_large_values_ends_early_but_has_a_hit() {
    assertThat(hitsOfPage(1000, false)).isEqualTo(500);
    assertThat(hitsOfPage(110_000, true)).isEqualTo(500);
    assertThat(hitsOfPage(110_000, false)).isBetween(10, 100);
    assertThat(hitsOfPage(50 << 20, false)).isOne();
  }
}
