package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.RandomMutations;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Copies some keys of a store that changes and compacts meanwhile, and compares all that clients
/// can read. The receiver restarts between pieces.
final class PartialCopyProperty {
  private static final MvccOptions OPTIONS =
      MvccOptions.DEFAULT.withPurgeBatch(5).withRecentPairs(16).withLongDeletion(3);

  @Test
  void a_copy_has_the_versions_events_and_leases_of_its_keys() {
    Gen.check(60, PartialCopyProperty::run);
  }

  private static void run(Gen gen) {
    var source = MvccStore.open(new MapEngine(), OPTIONS);
    var target = MvccStore.open(new MapEngine(), OPTIONS);
    var draw = new RandomMutations(gen);
    change(source, draw, gen.below(100));
    source.keepRows(true);
    long base = source.revision();
    var position = PartialCopy.Position.START;
    int open = gen.below(40);
    do {
      boolean frozen = open-- <= 0;
      change(source, draw, frozen ? 0 : gen.below(6));
      var piece =
          new PartialCopy(
                  source,
                  new PartialCopy.Plan(
                      PartialCopyProperty::isWanted, base, frozen, List.of(), List.of()),
                  gen.oneOf(1, 100, 400))
              .read(position);
      position = piece.next();
      target = gen.oneIn(8) ? MvccStore.open(target.engine, OPTIONS) : target;
      var batch = new WriteBatch();
      piece.rows().forEach(new PartialCopy.Receiver(target, batch)::add);
      target.engine.write(batch);
    } while (target.isIncomplete());
    compare(source, target);
    while (target.purgeStep() != null) {
      purgeOnce(target);
    }
    compare(source, MvccStore.open(target.engine, OPTIONS));
  }

  private static void compare(MvccStore source, MvccStore target) {
    assertThat(target.revision()).isEqualTo(source.revision());
    assertThat(target.compactRevision()).isEqualTo(source.compactRevision());
    assertThat(target.leases()).isEqualTo(source.leases());
    for (var lease : source.leases()) {
      assertThat(target.leaseKeys(lease.id()))
          .isEqualTo(
              source.leaseKeys(lease.id()).stream().filter(PartialCopyProperty::isWanted).toList());
    }
    long first = Math.max(1, source.compactRevision());
    for (long revision = first; revision <= source.revision(); revision++) {
      var all = RangeQuery.of(Span.prefix(Bytes.EMPTY)).at(revision);
      assertThat(target.range(all).run().pairs())
          .isEqualTo(
              source.range(all).run().pairs().stream()
                  .filter(pair -> isWanted(pair.key()))
                  .toList());
    }
    assertThat(target.history(first, 1000, _ -> true, true).get())
        .isEqualTo(source.history(first, 1000, PartialCopyProperty::isWanted, true).get());
  }

  private static void change(MvccStore store, RandomMutations draw, int count) {
    for (int i = 0; i < count; i++) {
      var mutations = List.of(draw.mutation(store.revision()));
      var loaded =
          switch (store.prepare(mutations)) {
            case MvccStore.Prepared.Ready(var ready) -> ready;
            case MvccStore.Prepared.ToLoad(var load) -> load.get();
          };
      var batch = new WriteBatch();
      store.apply(mutations, loaded, batch);
      store.engine.write(batch);
      if (i % 4 == 0) {
        purgeOnce(store);
      }
    }
  }

  private static void purgeOnce(MvccStore store) {
    var step = store.purgeStep();
    var find = step == null ? null : store.purge(step);
    if (find != null) {
      var batch = new WriteBatch();
      store.purged(find.get(), batch);
      store.engine.write(batch);
    }
  }

  private static boolean isWanted(Bytes key) {
    return Crc32c.of(key) > 0;
  }
}
