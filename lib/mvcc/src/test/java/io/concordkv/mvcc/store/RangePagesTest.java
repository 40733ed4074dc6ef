package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Ranges that are read in pages.
final class RangePagesTest {
  private static final Bytes END = Bytes.of("m");

  private final MapEngine engine = new MapEngine();
  private final MvccStore store = MvccStore.open(engine, MvccOptions.DEFAULT);

  private void apply(Mutation mutation) {
    var batch = new WriteBatch();
    var _ = store.apply(List.of(mutation), LoadedValues.NOTHING, batch);
    engine.write(batch);
  }

  private void put(String key, int bytes) {
    apply(new Operation.Put(Bytes.of(key), Bytes.wrap(new byte[bytes]), 0, false, false, false));
  }

  private Result.Ranged read(RangeQuery query) {
    var result = store.range(query).run();
    store.remember(query, result);
    return result;
  }

  @Test
  void an_empty_range_has_no_keys_after_a_page_with_the_same_end() {
    List.of("a", "b", "x").forEach(key -> put(key, 1));
    long revision = store.revision();
    apply(new Operation.DeleteRange(Span.of(Bytes.of("b")), false));

    assertThat(read(RangeQuery.of(new Span(Bytes.of("a"), END)).limit(1).at(revision)).count())
        .isEqualTo(2);
    assertThat(read(RangeQuery.of(new Span(Bytes.of("z"), END)).at(revision)).count()).isZero();
  }

  @Test
  void a_page_has_the_sizes_of_its_revision() {
    for (int i = 10; i < 20; i++) {
      put("a" + i, i == 14 ? 50_000 : i < 14 ? 1 : 4000);
    }
    long revision = store.revision();
    assertThat(pages(0)).containsExactly(4, 1, 2, 2, 1);

    apply(new Operation.DeleteRange(new Span(Bytes.of("a16"), END), false));
    put("a14", 1);
    put("a11", 50_000);
    assertThat(pages(revision)).containsExactly(4, 1, 2, 2, 1);
    assertThat(pages(0)).containsExactly(1, 1, 4);
  }

  private List<Integer> pages(long revision) {
    var sizes = new ArrayList<Integer>();
    var from = Bytes.of("a");
    for (boolean more = true; more; ) {
      var query = RangeQuery.of(new Span(from, END)).at(revision).limit(100).page(10_000);
      assertThat(store.footprint(query).answerBytes()).isLessThan(51_000);
      var page = read(query);
      sizes.add(page.pairs().size());
      from = page.pairs().getLast().key().successor();
      more = page.more();
    }
    return sizes;
  }
}
