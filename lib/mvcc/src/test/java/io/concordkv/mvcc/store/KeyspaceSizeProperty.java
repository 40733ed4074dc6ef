package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RandomMutations;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Compares the size that a store maintains with the size that another one counts in the same rows.
final class KeyspaceSizeProperty {
  private static final MvccOptions OPTIONS =
      MvccOptions.DEFAULT.withPurgeBatch(5).withRecentPairs(16);

  private final MapEngine engine = new MapEngine();
  private final MvccStore store = MvccStore.open(engine, OPTIONS);

  private static void count(MvccStore store) {
    var scan = store.count();
    while (!scan.step()) {}
    store.counted(scan);
  }

  private void apply(Mutation mutation) {
    var mutations = List.of(mutation);
    var loaded =
        switch (store.prepare(mutations)) {
          case MvccStore.Prepared.Ready(var ready) -> ready;
          case MvccStore.Prepared.ToLoad(var load) -> load.get();
        };
    var batch = new WriteBatch();
    store.apply(mutations, loaded, batch);
    engine.write(batch);
  }

  private void purgeOnce() {
    var step = store.purgeStep();
    var find = step == null ? null : store.purge(step);
    if (find != null) {
      var batch = new WriteBatch();
      store.purged(find.get(), batch);
      engine.write(batch);
    }
  }

  @Test
  void the_maintained_size_is_the_size_of_the_readable_rows() {
    Gen.check(20, KeyspaceSizeProperty::run);
  }

  @Test
  void a_reload_frees_the_old_index_before_it_builds_the_new_one() {
    apply(new Operation.Put(Bytes.of("k"), Bytes.of("v"), 0, false, false, false));
    long before = store.residentBytes();

    var reload = store.reload();
    assertThat(store.residentBytes()).isZero();
    reload.get().run();

    assertThat(store.residentBytes()).isEqualTo(before).isPositive();
  }

  private static void run(Gen gen) {
    var one = new KeyspaceSizeProperty();
    var draw = new RandomMutations(gen);
    count(one.store);
    for (int i = 0; i < 150; i++) {
      one.apply(draw.mutation(one.store.revision()));
      if (gen.below(4) == 0) {
        one.purgeOnce();
      }
      var other = MvccStore.open(one.engine, OPTIONS);
      count(other);
      assertThat(one.store.bytes()).isEqualTo(other.bytes());
      assertThat(one.store.residentBytes()).isEqualTo(other.residentBytes());
    }
    assertThat(one.engine.openViews()).isZero();
  }

  @Test
  void a_compaction_frees_superseded_versions_before_their_rows_are_deleted() {
    count(store);
    apply(put("v0"));
    long one = store.bytes();
    for (int i = 0; i < 1000; i++) {
      apply(put("v1"));
    }
    assertThat(store.bytes()).isEqualTo(1001 * one);

    apply(new Mutation.Compact(store.revision()));

    assertThat(store.bytes()).isEqualTo(one);
  }

  private static Operation.Put put(String value) {
    return new Operation.Put(Bytes.of("k"), Bytes.of(value), 0, false, false, false);
  }
}
