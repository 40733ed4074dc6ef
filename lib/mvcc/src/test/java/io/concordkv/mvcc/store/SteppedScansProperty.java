package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Background scans give the same result wherever their steps end, also between two versions of a
/// key.
final class SteppedScansProperty {
  private static void apply(MvccStore store, MapEngine engine, Mutation mutation) {
    var loaded =
        switch (store.prepare(List.of(mutation))) {
          case MvccStore.Prepared.Ready(var ready) -> ready;
          case MvccStore.Prepared.ToLoad(var load) -> load.get();
        };
    var batch = new WriteBatch();
    var _ = store.apply(List.of(mutation), loaded, batch);
    engine.write(batch);
  }

  /// Lets the store count its history. Returns the number of steps.
  private static int count(MvccStore store) {
    var scan = store.count();
    int steps = 1;
    while (!scan.step()) {
      steps++;
    }
    store.counted(scan);
    return steps;
  }

  /// Changes three keys many times.
  private static MvccStore fill(Gen gen, MapEngine engine, int changes, int valueBytes) {
    var store = MvccStore.open(engine, MvccOptions.DEFAULT);
    count(store);
    var value = Bytes.wrap(new byte[valueBytes]);
    for (int i = 0; i < changes; i++) {
      var key = Bytes.of("k" + gen.below(3));
      apply(
          store,
          engine,
          gen.oneIn(10)
              ? new Operation.DeleteRange(Span.of(key), false)
              : new Operation.Put(key, value, 0, false, false, false));
    }

    return store;
  }

  @Test
  void a_hash_stays_when_a_purge_moves_the_ends_of_its_steps() {
    RareCases.check(
        8,
        (gen, cases) -> {
          var engine = new MapEngine();
          var store = fill(gen, engine, 24, 500_000);
          apply(store, engine, new Mutation.Compact(gen.between(2, (int) store.revision())));
          try (var hasher = KeyspaceHasher.of(engine.view(), store, store.revision())) {
            cases.cover("several steps", !hasher.step());
          }
          var before = store.hash(0).get();

          for (var step = store.purgeStep(); step != null; step = store.purgeStep()) {
            var batch = new WriteBatch();
            store.purged(Objects.requireNonNull(store.purge(step)).get(), batch);
            engine.write(batch);
          }

          assertThat(store.hash(0).get()).isEqualTo(before);
        });
  }

  @Test
  void a_count_after_a_restart_finds_the_size_of_the_history() {
    RareCases.check(
        3,
        (gen, cases) -> {
          var engine = new MapEngine();
          long expected = fill(gen, engine, 13_500, 3).bytes();

          var restarted = MvccStore.open(engine, MvccOptions.DEFAULT);
          int steps = count(restarted);

          cases.cover("several steps", steps > 1);
          assertThat(restarted.bytes()).isEqualTo(expected);
        });
  }
}
