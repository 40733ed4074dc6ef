package io.concordkv.base.real;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Timer;
import io.concordkv.base.env.Workers.Lane;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Real threads submit work while the workers stop.
@Tag("scaled")
final class RealWorkersThreadsTest {
  private static final int ROUNDS = 100;
  private static final int WORKS = 50;

  /// A loop that only counts delivered results.
  private static final class Home implements Scheduler {
    final AtomicInteger results = new AtomicInteger();

    @Override
    public void post(Runnable task) {
      results.incrementAndGet();
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
      throw new UnsupportedOperationException();
    }
  }

  /// Takes some time, so that work is running when the workers stop.
  private static int work(AtomicInteger begun) {
    int number = begun.incrementAndGet();
    for (int i = 0; i < 1000; i++) {
      Thread.onSpinWait();
    }
    return number;
  }

  @Test
  void work_is_delivered_before_stop_returns_or_never_starts() throws Exception {
    var escaped = new ConcurrentLinkedQueue<Throwable>();
    for (int round = 0; round < ROUNDS; round++) {
      var workers = new RealWorkers("workers-under-test", escaped::add);
      var home = new Home();
      var begun = new AtomicInteger();
      var some = new CountDownLatch(1);
      var caller =
          Thread.ofPlatform()
              .uncaughtExceptionHandler((_, refused) -> escaped.add(refused))
              .start(() -> {
                for (int i = 0; i < WORKS; i++) {
                  workers.run(Lane.LOG, () -> work(begun), home, _ -> {});
                  some.countDown();
                }
              });
      some.await();
      workers.stop();
      int done = begun.get();
      assertThat(home.results).as("started work is delivered").hasValue(done);
      caller.join();
      assertThat(begun).as("nothing begins any more").hasValue(done);
    }
    assertThat(escaped).isEmpty();
  }

  @Test
  @Timeout(10)
  void other_work_runs_between_two_steps() throws Exception {
    var escaped = new ConcurrentLinkedQueue<Throwable>();
    var workers = new RealWorkers("workers-under-test", escaped::add);
    var home = new Home();
    var other = new CountDownLatch(1);
    int many = 5;
    for (int i = 0; i < many; i++) {
      workers.runSteps(
          Lane.BACKGROUND,
          () -> other.getCount() > 0 ? Optional.empty() : Optional.of(true),
          home,
          _ -> {});
    }
    workers.run(
        Lane.BACKGROUND,
        () -> {
          other.countDown();
          return true;
        },
        home,
        _ -> {});
    while (home.results.get() <= many) {
      Thread.onSpinWait();
    }
    workers.stop();
    assertThat(home.results).as("each is home once").hasValue(many + 1);
    assertThat(escaped).isEmpty();
  }

  @Test
  @Timeout(10)
  void the_workers_can_stop_between_two_steps() {
    var workers = new RealWorkers("workers-under-test", escaped -> {});
    var home = new Home();
    var begun = new AtomicInteger();
    workers.runSteps(
        Lane.BACKGROUND,
        () -> {
          begun.incrementAndGet();
          return Optional.empty();
        },
        home,
        _ -> {});
    while (begun.get() < 3) {
      Thread.onSpinWait();
    }
    workers.stop();
    int steps = begun.get();
    assertThat(home.results).hasValue(0);
    assertThat(begun).as("nothing begins any more").hasValue(steps);
  }
}
