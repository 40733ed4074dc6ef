package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.IndexSearches;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// The evaluation of a change searches the live index once for each key.
final class SearchCountTest {
  private static final int KEYS = 500;

  private final MapEngine engine = new MapEngine();
  private final MvccStore store = MvccStore.open(engine, MvccOptions.DEFAULT);

  private long searchesOf(Function<Bytes, Mutation> change) {
    var changes =
        IntStream.range(0, KEYS)
            .mapToObj(i -> change.apply(Bytes.of("/registry/pods/" + i * 7 % KEYS)))
            .toList();
    var ready = (MvccStore.Prepared.Ready) store.prepare(changes);
    long before = IndexSearches.of(store.keyspace.live);
    var batch = new WriteBatch();
    assertThat(store.apply(changes, ready.loaded(), batch).revisions()).hasSize(KEYS);
    engine.write(batch);
    return IndexSearches.of(store.keyspace.live) - before;
  }

  private static Operation.Put put(Bytes key) {
    return new Operation.Put(key, key, 0, false, false, false);
  }

  /// The update of Kubernetes.
  private static Mutation guardedPut(Bytes key) {
    return new Operation.GuardedCommit(
        List.of(
            new Compare(Span.of(key), Compare.Target.MOD, Compare.Result.GREATER, 0, Bytes.EMPTY)),
        List.of(put(key)),
        List.of(new Operation.Range(RangeQuery.of(Span.of(key)))));
  }

  @Test
  void a_put_and_a_guarded_update_each_search_once() {
    // A new key at the end of a leaf needs a second search.
    assertThat(searchesOf(SearchCountTest::put)).isBetween((long) KEYS, KEYS * 11L / 10);
    assertThat(searchesOf(SearchCountTest::put)).isEqualTo(KEYS);
    assertThat(searchesOf(SearchCountTest::guardedPut)).isEqualTo(KEYS);
  }
}
