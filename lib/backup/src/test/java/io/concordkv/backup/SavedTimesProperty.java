package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.repository.BackupCoverage;
import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.ChainWriter;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.ShardItems;
import io.concordkv.base.Bytes;
import io.concordkv.testkit.Repetitions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A time without a reported gap restores exactly the state of that time, also after pruning.
final class SavedTimesProperty {
  @Test
  @Tag("scaled")
  void outages_splits_drops_and_lost_records_leave_no_silent_gap() {
    long exact =
        LongStream.range(0, Repetitions.of(4, 100)).map(SavedTimesProperty::compareTimes).sum();
    assertThat(exact).as("times without a gap").isGreaterThan(20);
  }

  @Test
  void a_gap_is_listed_while_the_next_backup_is_still_behind() {
    var gaps = List.of(BackupIndex.Gap.between(2100, 2600));
    var previous = new BackupCoverage(1000, 2800, true, gaps);
    var next = new BackupCoverage(2200, 2000, true, gaps);
    assertThat(BackupCoverage.gapsInOrder(List.of(previous, next))).isEqualTo(gaps);
  }

  private static long compareTimes(long seed) {
    var world = new ScheduledCluster(seed, null);
    var chance = world.simulation.random("test");
    var states = new TreeMap<Long, ShardPositions>();
    var claimed = new TreeSet<Long>();
    world.run(1000);
    for (int phase = 0; phase < 10; phase++) {
      world.cluster.faults = chance.nextInt(3) == 0;
      world.disk.limitSpace(chance.nextInt(4) == 0 ? 10 : Long.MAX_VALUE);
      for (int i = 0; i < 6; i++) {
        world.run(160);
        states.put(world.cluster.now() - 1, world.cluster.at(world.cluster.now()));
        claimed.add(world.state.savedMillis());
      }
      if (chance.nextInt(3) == 0) {
        world.changeLeader(chance.nextInt(300));
      }
    }
    assertThat(claimed).allMatch(millis -> world.at(millis).gap().isEmpty());
    var listed = world.repository.gaps();
    long exact = 0;
    for (var state : states.entrySet()) {
      var point = world.at(state.getKey());
      if (point.gap().isEmpty()) {
        var live = new TreeMap<>(point.cut().byShard());
        live.keySet().retainAll(point.catalog().shardIds());
        assertThat(live)
            .as("seed %d at %d", seed, state.getKey())
            .isEqualTo(state.getValue().byShard());
        exact++;
      } else if (state.getKey() < claimed.last()) {
        assertThat(listed).as("seed %d", seed).anyMatch(gap -> gap.contains(state.getKey()));
      }
    }
    return exact;
  }

  @Test
  void pruning_keeps_each_time_of_its_period_among_overlapping_backups() {
    int deleted = 0;
    for (int seed = 0; seed < 40; seed++) {
      var world = new ScheduledCluster(seed, null);
      var chance = world.simulation.random("test");
      for (int i = 0; i < 6; i++) {
        long from = chance.nextLong(1, 1000);
        save(
            world.repository,
            from,
            chance.nextBoolean() ? from : chance.nextLong(from, 1000),
            chance.nextBoolean());
      }
      long keep = chance.nextLong(800);
      var before = reached(world, 1000 - keep);
      var pruner = new BackupPruner(world.repository, Duration.ofMillis(keep), 1000);
      while (pruner.step()) {
        deleted++;
      }
      assertThat(reached(world, 1000 - keep)).as("seed %d", seed).isEqualTo(before);
    }
    assertThat(deleted).isPositive();
  }

  /// For some times from `since` on, the time of the newest saved state up to it.
  private static List<Long> reached(ScheduledCluster world, long since) {
    var backups = world.repository.backups().stream().map(world.repository::summary).toList();
    return LongStream.iterate(since, millis -> millis <= 1000, millis -> millis + 7)
        .mapToObj(millis ->
            backups.stream()
                .filter(each -> each.first().millis() <= millis)
                .mapToLong(each -> Math.min(millis, each.savedMillis()))
                .max()
                .orElse(0))
        .toList();
  }

  private static void save(Repository repository, long from, long to, boolean idle) {
    var writer =
        ChainWriter.create(OwnerClaims.of(repository, false), 1000, to > from, List.of(), from);
    var cut = new ShardPositions(new TreeMap<>(Map.of(1L, 1L)));
    writer.catalog(new ClusterCatalog(1, 1, 1, List.of(), SourceIdentity.UNKNOWN));
    writer.append(
        new ShardItems(
            1,
            List.of(
                new JournalItem.BasePiece(1, 0, List.of(), Bytes.EMPTY),
                new JournalItem.BaseEnd(1, from, 1, 1, ShardPositions.NONE))),
        from);
    writer.commit(cut, from);
    if (!idle) {
      writer.commit(cut, to);
    }
    writer.confirm(to, to);
  }
}
