package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.copy.CopyJob;
import io.concordkv.backup.copy.CutFinder;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class CopyJobProperty {
  @Test
  void each_cut_has_whole_commits_and_keyspaces_and_the_last_one_has_everything() {
    LongStream.range(0, 40).forEach(CopyJobProperty::copy);
  }

  @Test
  @Tag("long")
  void that_holds_for_many_seeds() {
    Repetitions.sample(4, 40, 399).forEach(CopyJobProperty::copy);
  }

  private static void copy(long seed) {
    var simulation = new Simulation(seed);
    var env = simulation.env("job");
    var chance = simulation.random("sink");
    var cluster = new ModelCluster(env);
    var destination = new ModelDestination(() -> cluster.faults && chance.nextInt(100) == 0);
    if (seed % 3 == 0) {
      destination.delay = end -> env.loop().after(Duration.ofMillis(chance.nextInt(40)), end);
    }
    var cuts = new ArrayList<ShardPositions>();
    var options =
        new CopyJob.Options(
            Duration.ofMillis(20), Duration.ofMillis(seed % 4 == 0 ? 200 : 0), 3, List.of());
    var _ =
        new CopyJob(
            env,
            cluster,
            destination,
            options,
            new CopyJob.Listener() {
              @Override
              public void committed(ShardPositions cut) {
                cuts.add(cut);
              }
            });
    cluster.faults = true;
    for (int i = 0; i < 400; i++) {
      cluster.step();
      simulation.runFor(Duration.ofMillis(5 + seed % 30));
      assertThat(destination.cut.contains(cluster.retained))
          .as("only durable records are trimmed")
          .isTrue();
    }
    cluster.faults = false;
    simulation.runFor(Duration.ofSeconds(3));
    cuts.forEach(cluster::judge);
    assertThat(destination.cut.contains(cluster.at(cluster.now())))
        .as("the end of seed " + seed)
        .isTrue();
  }

  @Test
  void merged_steps_keep_their_needs() {
    var finder = new CutFinder(new ShardPositions(new TreeMap<>(Map.of(1L, 0L, 2L, 0L))), 20);
    for (long position = 1; position <= 100; position++) {
      finder.add(
          1,
          new JournalItem.BaseEnd(
              position, 0, 0, 1, new ShardPositions(new TreeMap<>(Map.of(2L, position)))));
    }
    finder.add(2, new JournalItem.BaseEnd(50, 0, 0, 1, ShardPositions.NONE));
    assertThat(finder.advance().of(1)).isLessThanOrEqualTo(50);
    finder.add(2, new JournalItem.BaseEnd(95, 0, 0, 1, ShardPositions.NONE));
    assertThat(finder.advance().of(1)).isEqualTo(95);
  }
}
