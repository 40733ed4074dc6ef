package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.job.ClusterRestore;
import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.base.wiring.Completion;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Restores that end at each of their calls, and are repeated.
final class ClusterRestoreProperty {
  @Test
  @Tag("scaled")
  void a_repeated_restore_has_exactly_its_shards_positions_and_foreign_outcomes() {
    int continued = 0;
    for (int seed = 0; seed < Repetitions.of(6, 60); seed++) {
      var world = new ScheduledCluster(seed, null);
      var chance = world.simulation.random("test");
      world.run(1500);
      long from = world.cluster.now();
      world.cluster.faults = true;
      world.run(4000);
      world.cluster.faults = false;
      world.run(3000, () -> {});
      for (int i = 0; i < 3; i++) {
        var whole = world.at(from + chance.nextInt(4000));
        continued += interruptEachCall(world, whole, Set.of());
        for (var keyspace : whole.catalog().keyspaces()) {
          var single = whole.only(keyspace.name(), "copy");
          var others = new ArrayList<>(whole.catalog().shardIds());
          others.removeAll(single.catalog().shardIds());
          continued +=
              interruptEachCall(
                  world,
                  single,
                  keyspace.transactional() ? world.cluster.records(whole.cut(), others) : null);
        }
      }
    }
    assertThat(continued).as("repetitions from the middle").isPositive();
  }

  /// Returns the number of repetitions that began amid the data.
  ///
  /// @param outcomes the commits with a record in other shards; null: no intent needs them
  private static int interruptEachCall(
      ScheduledCluster world, RestorePoint point, @Nullable Set<Integer> outcomes) {
    var expected = new TreeMap<>(point.cut().byShard());
    expected.keySet().retainAll(point.catalog().shardIds());
    int continued = 0;
    for (int call = 1; ; call++) {
      var left = new AtomicInteger(call);
      var destination = new ModelDestination(() -> left.decrementAndGet() == 0);
      boolean ended = run(world, point, destination, call);
      assertThat(ended).isEqualTo(left.get() > 0).isEqualTo(destination.promoted != null);
      if (!ended) {
        continued +=
            destination.cut.byShard().isEmpty() || destination.cut.byShard().equals(expected)
                ? 0
                : 1;
        assertThat(run(world, point, destination, -call)).isTrue();
      }
      assertThat(destination.cut.byShard()).isEqualTo(expected);
      if (outcomes != null) {
        var sent =
            Objects.requireNonNull(destination.promoted).stream()
                .map(id -> Integer.valueOf(id.toUtf8()))
                .toList();
        assertThat(sent).containsAll(outcomes);
        // A dropped shard adds the records that it had at its last upload.
        if (!point.cut().byShard().containsValue(ShardPositions.DROPPED)) {
          assertThat(sent).isSubsetOf(outcomes);
        }
      }
      if (ended) {
        return continued;
      }
    }
  }

  /// The seed chooses the order of the tasks, and the early commits.
  private static boolean run(
      ScheduledCluster world, RestorePoint point, ModelDestination destination, long seed) {
    var simulation = new Simulation(seed);
    var env = simulation.env("command");
    var ends = new ArrayList<Boolean>();
    ClusterRestore.run(
        new RepositoryWorker(env, env.workers(), world.repository),
        point,
        destination,
        _ -> {},
        Completion.of(ends::add, _ -> ends.add(false)));
    simulation.runFor(Duration.ofMinutes(1));
    assertThat(ends).hasSize(1);
    return ends.getFirst();
  }
}
