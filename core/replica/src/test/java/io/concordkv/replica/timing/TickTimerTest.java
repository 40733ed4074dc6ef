package io.concordkv.replica.timing;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TickTimerTest {
  private final Simulation simulation = new Simulation(1);
  private final List<String> log = new ArrayList<>();
  private boolean calm;

  private TickTimer timer(int electionTicks) {
    var timer =
        new TickTimer(
            simulation.env("node"),
            Duration.ofMillis(100),
            electionTicks,
            () -> calm,
            ticks -> log.add(simulation.nanos() / 1_000_000 + ":" + ticks));
    timer.start();
    return timer;
  }

  private void run(int millis) {
    simulation.runFor(Duration.ofMillis(millis));
  }

  @Test
  void calm_groups_get_three_ticks_at_a_time() {
    var timer = timer(10);
    run(200);
    calm = true;
    run(1000);
    assertThat(log).containsExactly("100:1", "200:1", "300:1", "600:3", "900:3", "1200:3");
    timer.close();
    run(1000);
    assertThat(log).hasSize(6);
  }

  @Test
  void an_event_brings_the_next_tick_in_time_and_loses_none() {
    calm = true;
    var timer = timer(10);
    run(250);
    timer.hasten();
    timer.hasten();
    calm = false;
    run(150);
    assertThat(log).containsExactly("100:1", "300:2", "400:1");
    calm = true;
    run(120);
    timer.hasten();
    run(80);
    assertThat(log).endsWith("500:1", "600:1");
  }

  @Test
  void a_short_election_timeout_needs_single_ticks() {
    calm = true;
    var _ = timer(5);
    run(300);
    assertThat(log).containsExactly("100:1", "200:1", "300:1");
  }
}
