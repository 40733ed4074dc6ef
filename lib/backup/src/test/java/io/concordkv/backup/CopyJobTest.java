package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.copy.CopyJob;
import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A running copy whose source gives outdated responses, or none.
final class CopyJobTest implements CopyJob.Listener {
  private static final long COPIED = 3;

  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final Env env = simulation.env("job");
  private final ModelCluster cluster = new ModelCluster(env);
  private final ModelDestination destination = new ModelDestination(() -> false);
  private final List<String> sourceErrors = new ArrayList<>();
  private final List<ErrorCode> destinationErrors = new ArrayList<>();
  private final CopyJob job =
      new CopyJob(
          env,
          cluster,
          destination,
          new CopyJob.Options(Duration.ofMillis(50), Duration.ZERO, 2, List.of()),
          this);

  private int polls;

  @Override
  public void polled(ClusterCatalog catalog, ShardPositions positions) {
    polls++;
  }

  @Override
  public void sourceFailed(long shard, ConcordException error) {
    sourceErrors.add(String.valueOf(error.getMessage()));
  }

  @Override
  public void destinationFailed(ConcordException error) {
    destinationErrors.add(error.code());
    job.stop();
  }

  private void run() {
    simulation.runFor(Duration.ofSeconds(1));
  }

  private void write(long shard, long records) {
    LongStream.range(0, records).forEach(_ -> cluster.put(shard));
  }

  private void copyFirstRecords() {
    run();
    write(1, COPIED);
    run();
    assertThat(destination.cut.of(1)).isEqualTo(COPIED);
  }

  /// Runs `change` while the job cannot reach its source.
  private void interrupt(Runnable change) {
    cluster.unreachable = true;
    run();
    change.run();
    cluster.unreachable = false;
    run();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void a_leader_that_is_behind_delays_only_its_shard(int later) {
    copyFirstRecords();
    interrupt(() -> {
      cluster.reads.put(1L, new JournalSource.Records(List.of(), true, COPIED - 1));
      write(1, later);
      write(2, 1);
    });
    assertThat(List.of(destination.cut.of(1), destination.cut.of(2))).containsExactly(COPIED, 1L);

    cluster.reads.clear();
    write(1, 1);
    run();
    assertThat(destination.cut.of(1)).isEqualTo(COPIED + later + 1);
    assertThat(destinationErrors).isEmpty();
  }

  @Test
  void the_round_trips_of_a_poll_count_towards_its_pause() {
    copyFirstRecords();
    cluster.delay = Duration.ofMillis(6);
    polls = 0;

    run();

    assertThat(polls).isBetween(18, 21);
  }

  @Test
  void a_leader_that_is_behind_and_then_silent_proves_no_rollback() {
    copyFirstRecords();
    interrupt(() -> {
      cluster.stale = cluster.at(cluster.now());
      cluster.reads.put(1L, new JournalSource.Records(List.of(), true, COPIED - 1));
      cluster.leaderless = 1;
    });
    assertThat(destinationErrors).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_shard_without_a_valid_answer_is_checked_again_before_it_continues(boolean behind) {
    copyFirstRecords();
    interrupt(() -> {
      cluster.forgetAll(1);
      write(1, COPIED + 2);
      cluster.stale = cluster.at(cluster.now());
      if (behind) {
        cluster.reads.put(1L, new JournalSource.Records(List.of(), true, COPIED - 1));
      } else {
        cluster.leaderless = 1;
      }
    });
    assertThat(destinationErrors).isEmpty();

    cluster.reads.clear();
    cluster.leaderless = 0;
    run();
    assertThat(destinationErrors).containsExactly(ErrorCode.BACKUP_DAMAGED);
    assertThat(destination.cut.of(1)).isEqualTo(COPIED);
  }

  @Test
  void no_shard_continues_if_the_last_checked_one_was_rolled_back() {
    run();
    LongStream.rangeClosed(1, 4).forEach(shard -> write(shard, COPIED));
    run();
    var copied = destination.cut;
    interrupt(() -> {
      cluster.forgetAll(4);
      write(4, COPIED - 1);
      write(1, 1);
    });
    assertThat(destinationErrors).containsExactly(ErrorCode.BACKUP_DAMAGED);
    assertThat(destination.cut).isEqualTo(copied);
  }

  @ParameterizedTest
  @ValueSource(longs = {COPIED - 1, COPIED})
  void a_base_that_is_not_newer_than_the_copy_does_not_replace_it(long position) {
    copyFirstRecords();
    cluster.forgetAll(1);
    write(1, position);
    cluster.stale = new ShardPositions(new TreeMap<>(Map.of(1L, COPIED + 1)));
    cluster.reads.put(1L, new JournalSource.Records(List.of(), true, COPIED + 1));
    run();
    assertThat(sourceErrors).anyMatch(each -> each.contains("older than its copy"));
    assertThat(destination.cut.of(1)).isEqualTo(COPIED);
  }

  @Test
  void a_source_that_has_a_dropped_shard_again_was_rolled_back() {
    destination.cut = new ShardPositions(new TreeMap<>(Map.of(2L, ShardPositions.DROPPED)));
    run();
    assertThat(destinationErrors).containsExactly(ErrorCode.BACKUP_DAMAGED);
    assertThat(destination.cut.byShard()).containsOnlyKeys(2L);
  }

  /// Only shard 4 has no transactions with the others.
  @Test
  void a_base_waits_for_the_position_of_each_shard_that_it_may_depend_on() {
    cluster.leaderless = 2;
    run();
    assertThat(destination.cut.byShard()).containsOnlyKeys(4L);
    cluster.leaderless = 0;
    run();
    assertThat(destination.cut.byShard()).containsOnlyKeys(1L, 2L, 3L, 4L);
  }
}
