package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Counts the rows that lists read from the engine, and compares each list with an uncached one.
final class CachedListsTest {
  private static final int KEYS = 1000;
  private static final long CACHE_BYTES = 8 << 20;

  private final MapEngine engine = new MapEngine();
  private final RecentPairs.Pool pool = new RecentPairs.Pool(CACHE_BYTES);
  private final MvccStore store =
      MvccStore.open(engine, MvccOptions.DEFAULT.withLongDeletion(KEYS));

  CachedListsTest() {
    store.shareCache(pool);
  }

  private static RangeQuery all(String prefix) {
    return RangeQuery.of(Span.prefix(Bytes.of(prefix)));
  }

  private static void apply(MvccStore target, Mutation change) {
    var ready = (MvccStore.Prepared.Ready) target.prepare(List.of(change));
    var batch = new WriteBatch();
    var _ = target.apply(List.of(change), ready.loaded(), batch);
    target.engine.write(batch);
  }

  /// Writes the keys in one revision.
  private static void put(MvccStore target, String prefix, int keys, int valueBytes) {
    var puts = new ArrayList<Operation>();
    for (int i = 0; i < keys; i++) {
      var key = Bytes.of(prefix + (KEYS + i));
      var value = key.plus(Bytes.wrap(new byte[valueBytes]));
      puts.add(new Operation.Put(key, value, 0, false, false, false));
    }
    apply(target, new Operation.GuardedCommit(List.of(), puts, List.of()));
  }

  private void reload() {
    store.reload().get().run();
  }

  private long rowsReadBy(RangeQuery query) {
    var expected = MvccStore.open(engine, MvccOptions.DEFAULT).range(query).run();
    engine.readRows = 0;
    var read = store.range(query);
    var result = read.run();
    store.fillCache(read);
    store.remember(query, result);
    assertThat(result).isEqualTo(expected);
    assertThat(pool.bytes()).isEqualTo(store.keyspace.recent.bytes()).isBetween(0L, CACHE_BYTES);
    return engine.readRows;
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 2048, 6000})
  void a_repeated_list_reads_nothing_from_the_engine(int valueBytes) {
    put(store, "a", KEYS, valueBytes);
    reload();
    assertThat(rowsReadBy(all("a").limit(500))).isPositive();
    assertThat(rowsReadBy(all("a").limit(500))).isZero();
    assertThat(rowsReadBy(all("a"))).isPositive();
    assertThat(rowsReadBy(all("a"))).isZero();
  }

  @Test
  void a_repeated_list_in_a_transaction_reads_nothing_from_the_engine() {
    put(store, "a", KEYS, 10);
    reload();
    var list =
        new Operation.GuardedCommit(List.of(), List.of(new Operation.Range(all("a"))), List.of());
    var read = store.read(list, CACHE_BYTES);
    var first = read.get();
    store.fillCache(read);
    engine.readRows = 0;
    assertThat(store.read(list).get()).isEqualTo(first);
    assertThat(engine.readRows).isZero();
  }

  @Test
  void old_versions_and_compactions_displace_no_current_version() {
    IntStream.range(0, 6).forEach(round -> put(store, "a", KEYS, 2048 + round));
    assertThat(rowsReadBy(all("a").at(2))).isPositive();
    assertThat(rowsReadBy(all("a100").at(2))).isPositive();
    apply(store, new Mutation.Compact(store.revision()));
    for (var step = store.purgeStep(); step != null; step = store.purgeStep()) {
      var batch = new WriteBatch();
      store.purged(Objects.requireNonNull(store.purge(step)).get(), batch);
      engine.write(batch);
    }
    assertThat(rowsReadBy(all("a"))).isZero();
  }

  @Test
  void a_large_scan_evicts_nothing_even_in_small_pages() {
    put(store, "large", 3 * KEYS, 4000);
    reload();
    put(store, "hot", KEYS, 10);
    assertThat(rowsReadBy(all("large"))).isPositive();
    assertThat(rowsReadBy(all("large3").limit(200))).isPositive();
    assertThat(rowsReadBy(all("hot"))).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {10, KEYS})
  void deletions_free_their_space(int keys) {
    put(store, "a", keys, 10);
    apply(store, new Operation.DeleteRange(all("a").span(), false));
    assertThat(pool.bytes()).isZero();
  }

  @Test
  void a_list_caches_no_huge_values() {
    put(store, "a", 2, 530_000);
    assertThat(rowsReadBy(all("a"))).isPositive();
    assertThat(pool.bytes()).isZero();
  }

  @Test
  void a_worker_never_gets_another_key_while_the_loop_reuses_slots() {
    var cache = new RecentPairs(4);
    var entries =
        IntStream.range(0, 5)
            .mapToObj(i -> new LiveEntry(Bytes.of("k" + i), 2, 2, i, 1, 0, 0))
            .toList();
    var wanted = entries.getFirst();
    var wrong =
        CompletableFuture.supplyAsync(() ->
            IntStream.range(0, 3_000_000)
                .mapToObj(_ -> cache.peek(wanted))
                .anyMatch(pair -> pair != null && !pair.key().equals(wanted.key())));
    while (!wrong.isDone()) {
      entries.forEach(entry -> cache.add(entry.keyOnly()));
    }
    assertThat(wrong.join()).isFalse();
  }

  @Test
  void a_running_list_does_not_see_later_writes() {
    put(store, "a", KEYS, 10);
    var expected = store.range(all("a")).run();
    var read = store.range(all("a"));
    put(store, "a", KEYS / 2, 20);
    assertThat(read.run()).isEqualTo(expected);
    store.fillCache(read);
    assertThat(rowsReadBy(all("a"))).isZero();
  }

  @Test
  void restored_content_with_the_same_revisions_gets_no_old_values() {
    put(store, "a", KEYS, 10);
    reload();
    assertThat(rowsReadBy(all("a").limit(500))).isPositive();
    var read = store.range(all("a"));
    var _ = read.run();
    var restored = new MapEngine();
    put(MvccStore.open(restored, MvccOptions.DEFAULT), "a", KEYS, 20);
    engine.replaceWith(restored);
    reload();
    store.fillCache(read);
    assertThat(rowsReadBy(all("a"))).isGreaterThanOrEqualTo(KEYS);
  }
}
