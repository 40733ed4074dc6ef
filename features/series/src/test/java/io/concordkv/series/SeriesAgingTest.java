package io.concordkv.series;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.env.Env;
import io.concordkv.node.health.ClockWatch;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.proto.v1.SeriesSettings;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SortedPoints;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.SilentTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Four months of hourly points and retention, by the clock of a member that steps and restarts.
final class SeriesAgingTest {
  private static final long HOUR = Duration.ofHours(1).toMillis();
  private static final SeriesSettings SETTINGS =
      SeriesSettings.newBuilder().setRetentionMillis(7 * 24 * HOUR).build();

  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final Env env = simulation.env("n");
  private final List<String> warnings = new ArrayList<>();

  private ClockWatch start() {
    var watch = new ClockWatch(env, new SilentTransport(), List::of, () -> true);
    watch.start(warnings::add);
    return watch;
  }

  private void passHour(ClockWatch watch) {
    simulation.clock("n").skip(Duration.ofHours(1));
    watch.sweep();
    simulation.runFor(Duration.ofMillis(200));
  }

  @Test
  void no_point_expires_early_and_old_series_vanish() {
    var random = new Random(1);
    var memory = MemoryBudget.unlimited().account(MemoryUse.REQUESTS, "");
    var store = new MemorySeriesStore();
    var writer = new TailWriter(store, memory, () -> 1000);
    var days = new ArrayList<SeriesName>();
    var watch = start();
    for (int day = 0; day < 120; day++) {
      var name = new SeriesName("day" + day, Map.of());
      days.add(name);
      var points = name.message();
      long now = env.clock().wall().toEpochMilli();
      LongStream.range(0, 24).forEach(hour -> points.addTimes(now + hour * HOUR).addValues(1));
      writer.append(Map.of(name, SortedPoints.of(points.build())), () -> false);
      writer.packAll();
      var step = Duration.ofDays(random.nextInt(-400, 400));
      int lastWrongHour = random.nextInt(2, 20);
      int restartHour = random.nextInt(2, 48);
      for (int hour = 0; hour < 24; hour++) {
        simulation
            .clock("n")
            .jumpWall(
                hour == 2 ? step : hour == lastWrongHour + 1 ? step.negated() : Duration.ZERO);
        watch = hour == restartHour ? start() : watch;
        passHour(watch);
        writer.expire(SeriesDeclarations.oldestMillis(SETTINGS, watch.retentionMillis()), false);
      }
      assertThat(days.reversed().stream().limit(6))
          .as("day %d", day)
          .allMatch(each -> store.points(each.keys()).size() == 24);
      assertThat(days.reversed().stream().skip(8))
          .as("day %d", day)
          .allMatch(each -> store.points(each.keys()).isEmpty());
    }
    assertThat(warnings).isEmpty();
  }

  @Test
  void a_clock_file_that_cannot_be_written_is_reported_once() {
    env.files().createDirectories(MemberIdentity.CLOCK + ".new/obstacle");
    var watch = start();
    passHour(watch);
    passHour(watch);
    assertThat(warnings).singleElement().asString().contains("cannot record its clock");
  }
}
