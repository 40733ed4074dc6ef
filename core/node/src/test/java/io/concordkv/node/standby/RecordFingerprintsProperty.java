package io.concordkv.node.standby;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalDestination;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.wiring.Completion;
import io.concordkv.testkit.RareCases;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// A standby recognizes another record at a copied position, and never doubts the copied one.
final class RecordFingerprintsProperty {
  private static final List<Long> SHARDS = List.of(1L, 2L);
  private static final Bytes LARGE = Bytes.wrap(new byte[16 << 10]);

  /// Keeps the last commit.
  private static final class StoredCut implements JournalDestination {
    ShardPositions cut = ShardPositions.NONE;
    ShardPositions newest = ShardPositions.NONE;

    @Override
    public void open(Completion<ShardPositions> reply) {
      reply.done(cut);
    }

    @Override
    public void catalog(ClusterCatalog catalog, Completion<Boolean> reply) {
      reply.done(true);
    }

    @Override
    public void append(long shard, List<JournalItem> items, Completion<Boolean> reply) {
      reply.done(true);
    }

    @Override
    public void commit(ShardPositions next, Completion<Boolean> reply) {
      commit(next, ShardPositions.NONE, reply);
    }

    @Override
    public void commit(
        ShardPositions next, ShardPositions newestMillis, Completion<Boolean> reply) {
      cut = next;
      newest = newestMillis;
      reply.done(true);
    }

    @Override
    public ShardPositions newestMillis() {
      return newest;
    }
  }

  private static JournalItem.Change change(long position, long millis, Bytes command) {
    return new JournalItem.Change(
        position, millis, 0, ShardPositions.NONE, false, List.of(), List.of(), command);
  }

  private static <T> Completion<T> ignored() {
    return Completion.of(_ -> {}, _ -> {});
  }

  @Test
  void the_records_from_the_cut_on_are_known_and_beyond_the_limit_at_least_the_newest_one() {
    RareCases.check(
        30,
        (gen, cases) -> {
          var simulation = new Simulation(gen.seed());
          boolean mayEvict = gen.flag();
          var stored = new StoredCut();
          var prints =
              new RecordFingerprints(
                  (mayEvict ? simulation : simulation.withoutFaultSites()).env("standby"), stored);
          var copied = new TreeMap<Long, List<JournalItem.Change>>();
          SHARDS.forEach(shard -> copied.put(shard, new ArrayList<>()));
          for (int step = 0; step < 40; step++) {
            if (gen.oneIn(8)) {
              prints.open(ignored());
              copied.forEach((shard, records) ->
                  records.removeIf(each -> each.position() > stored.cut.of(shard)));
              assertThat(prints.newestMillis().byShard()).as("a fingerprint is no time").isEmpty();
            } else if (gen.oneIn(4)) {
              var cut = new TreeMap<Long, Long>();
              copied.forEach((shard, records) ->
                  cut.put(
                      shard,
                      (long) gen.between((int) Math.max(0, stored.cut.of(shard)), records.size())));
              prints.commit(new ShardPositions(cut), ignored());
            } else {
              long shard = gen.oneOf(SHARDS);
              var records = requireNonNull(copied.get(shard));
              int before = records.size();
              for (int i = gen.between(1, 3); i > 0; i--) {
                records.add(
                    change(
                        records.size() + 1L, gen.anyLong(), gen.oneIn(8) ? LARGE : gen.bytes(2)));
              }
              prints.append(shard, List.copyOf(records.subList(before, records.size())), ignored());
              assertThat(prints.last(shard)).isEqualTo(records.size());
              assertThat(prints.canCompare(shard, records.size()))
                  .isEqualTo(!records.getLast().command().equals(LARGE));
            }
            copied.forEach((shard, records) -> {
              assertThat(prints.last(shard)).isLessThanOrEqualTo(records.size());
              for (var each : records) {
                assertThat(prints.contradicts(shard, each)).isFalse();
                boolean known =
                    prints.contradicts(
                            shard, change(each.position(), each.millis() + 1, each.command()))
                        && prints.contradicts(
                            shard, change(each.position(), each.millis(), Bytes.of("other")));
                boolean needed = each.position() >= stored.cut.of(shard);
                cases.cover("an evicted fingerprint", needed && !known);
                if (!mayEvict || !needed || each.position() == prints.last(shard)) {
                  assertThat(known).isEqualTo(needed);
                }
              }
            });
          }
        });
  }
}
