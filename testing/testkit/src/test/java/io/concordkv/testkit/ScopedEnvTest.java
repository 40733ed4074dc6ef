package io.concordkv.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.env.Workers.Lane;
import io.concordkv.base.wrapper.Lifetime;
import io.concordkv.base.wrapper.ScopedEnv;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// The ownership of timers, registrations and jobs, in virtual time.
final class ScopedEnvTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final ScopedEnv env = new ScopedEnv(simulation.env("node"));
  private final Lifetime lifetime = env.loop();
  private final List<String> ran = new ArrayList<>();

  private Runnable note(String name) {
    return () -> ran.add(name);
  }

  @Test
  void the_end_cancels_timers_but_not_posted_tasks() {
    lifetime.after(Duration.ZERO, note("due"));
    lifetime.after(MINUTE, note("pending"));
    simulation.runFor(Duration.ofSeconds(1));
    lifetime.end();
    lifetime.after(MINUTE, note("late"));
    lifetime.post(note("posted"));
    simulation.runFor(Duration.ofHours(1));

    assertThat(ran).containsExactly("due", "posted");
  }

  @Test
  void a_task_that_must_not_be_lost_runs_once() {
    lifetime.afterOrAtEnd(Duration.ZERO, note("due"));
    lifetime.afterOrAtEnd(MINUTE, note("pending"));
    lifetime.afterOrAtEnd(MINUTE, note("cancelled before")).cancel();
    var timer = lifetime.afterOrAtEnd(MINUTE, note("cancelled after"));
    simulation.runFor(Duration.ofSeconds(1));
    lifetime.end();
    timer.cancel();
    lifetime.end();
    lifetime.afterOrAtEnd(MINUTE, note("late"));

    simulation.runFor(Duration.ofSeconds(1));
    assertThat(ran).containsExactly("due", "pending");
    simulation.runFor(Duration.ofHours(1));
    assertThat(ran).containsExactly("due", "pending", "late");
  }

  @Test
  void registrations_end_with_their_owner_even_if_they_are_late() {
    var observers = new ArrayList<>(List.of("other"));
    lifetime.register(observers, "own");
    assertThat(observers).containsExactly("other", "own");

    lifetime.end();
    lifetime.register(observers, "late");
    assertThat(observers).containsExactly("other");
  }

  @Test
  void it_is_idle_only_after_the_jobs_that_other_jobs_start() {
    env.whenIdle(note("unused"));
    env.workers()
        .run(
            Lane.READ,
            () -> "result",
            lifetime,
            result ->
                env.workers()
                    .runSteps(Lane.BACKGROUND, () -> Optional.of(result), lifetime, ran::add));
    lifetime.end();
    env.whenIdle(note("idle"));
    simulation.runFor(MINUTE);

    assertThat(ran).containsExactly("unused", "result", "idle");
  }
}
