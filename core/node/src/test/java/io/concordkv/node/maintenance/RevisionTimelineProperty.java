package io.concordkv.node.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.command.RevisionAges.Age;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Compares the timeline with the revision of each hour, under bursts, pauses and restarts.
final class RevisionTimelineProperty {
  private static final int PERIOD_HOURS = 1000;

  @Test
  void a_revision_expires_never_early_and_at_most_one_percent_late() {
    Gen.check(LongStream.rangeClosed(1, 12), RevisionTimelineProperty::run);
  }

  private static void run(Gen gen) {
    var simulation = new Simulation(gen.seed()).withoutFaultSites();
    var clock = simulation.env("n").clock();
    var period = Duration.ofHours(PERIOD_HOURS);
    var timeline = new RevisionTimeline(clock, period);
    int restartOneIn = gen.oneOf(1, 5, 200);
    int pauseOneIn = gen.oneOf(5, 100, 10_000);
    var revisions = new long[3 * PERIOD_HOURS];
    boolean writes = true;
    for (int hour = 1; hour < revisions.length; hour++) {
      simulation.clock("n").skip(Duration.ofHours(1));
      writes ^= gen.oneIn(pauseOneIn);
      revisions[hour] = revisions[hour - 1] + (writes ? 1 : 0);
      timeline.add(List.of(new Age(revisions[hour], 0)));
      var stored = timeline.agesAfter(0);
      assertThat(stored.size()).isLessThan(205);
      if (gen.oneIn(restartOneIn)) {
        timeline = new RevisionTimeline(clock, period);
        timeline.add(List.of(new Age(revisions[hour], 0)));
      }
      timeline.add(stored);
      int due = Math.max(0, hour - PERIOD_HOURS);
      assertThat(timeline.expired())
          .isBetween(revisions[Math.max(0, due - PERIOD_HOURS / 100)], revisions[due]);
    }
  }
}
