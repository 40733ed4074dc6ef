package io.concordkv.cli.cluster;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Waits for conditions that depend on other processes.
public final class Eventually {
  private Eventually() {}

  /// @return the elapsed time
  public static Duration holds(String what, Duration limit, BooleanSupplier condition) {
    var begun = System.nanoTime();
    var never = new CountDownLatch(1);
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - begun - limit.toNanos() > 0) {
        throw new AssertionError("not within " + limit + ": " + what);
      }
      try {
        var _ = never.await(5, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
    return Duration.ofNanos(System.nanoTime() - begun);
  }

  /// Repeats a call until its response matches. A failure shows the last response.
  public static <A> A until(Supplier<A> call, Predicate<A> matches) {
    var last = new AtomicReference<A>();
    try {
      holds(
          "the answer",
          TestCluster.READY,
          () -> {
            last.set(call.get());
            return matches.test(last.get());
          });
    } catch (AssertionError late) {
      throw new AssertionError("the last answer: " + last.get(), late);
    }
    return Objects.requireNonNull(last.get());
  }
}
