package io.concordkv.member.repository;

import io.concordkv.base.retry.Backoff;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.model.S3Exception;

/// Repeats a request while the server is throttling or overloaded. Thread-safe.
///
/// The SDK gives up after about 2 s, but S3 responds with `SlowDown` for much longer while it
/// scales. An unreachable server gets only the SDK's attempts, so that a wrong endpoint fails
/// quickly.
final class S3Retries {
  static final Duration PATIENCE = Duration.ofSeconds(150);

  private static final Set<Integer> PASSING_STATUSES = Set.of(429, 500, 502, 503, 504);
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(500), Duration.ofSeconds(8));
  private static final long REPORT_NANOS = Duration.ofSeconds(30).toNanos();

  /// The time after which a repeated request counts as delayed.
  private static final long DELAYED_NANOS = Duration.ofSeconds(10).toNanos();

  /// Waits between two attempts.
  interface Sleeper {
    void sleep(Duration time) throws InterruptedException;
  }

  private final LongSupplier nanos;
  private final Sleeper sleeper;
  private final Consumer<S3Exception> onDelay;
  private final AtomicLong reportNanos;
  private volatile @Nullable S3Exception delay;

  /// @param onDelay gets a response that causes a pause, at most once in 30 s
  S3Retries(LongSupplier nanos, Sleeper sleeper, Consumer<S3Exception> onDelay) {
    this.nanos = nanos;
    this.sleeper = sleeper;
    this.onDelay = onDelay;
    reportNanos = new AtomicLong(nanos.getAsLong());
  }

  /// Whether a later attempt may succeed without any action of the operator.
  static boolean mayPass(S3Exception refused) {
    return (PASSING_STATUSES.contains(refused.statusCode()) || refused.isThrottlingException())
        && !S3Errors.isFull(refused);
  }

  /// Throws the last error after [#PATIENCE], or at an interrupt.
  <T> T run(Supplier<T> request) {
    try {
      return repeat(request);
    } finally {
      delay = null;
    }
  }

  /// The response that has delayed a running request for at least 10 s, or null if there is none.
  @Nullable S3Exception delay() {
    return delay;
  }

  private <T> T repeat(Supplier<T> request) {
    long start = nanos.getAsLong();
    for (int retries = 0; ; retries++) {
      try {
        return request.get();
      } catch (S3Exception refused) {
        if (!mayPass(refused) || nanos.getAsLong() - start >= PATIENCE.toNanos()) {
          throw refused;
        }
        if (nanos.getAsLong() - start >= DELAYED_NANOS) {
          delay = refused;
        }
        report(refused);
        pause(BACKOFF.pause(retries), refused);
      }
    }
  }

  private void report(S3Exception refused) {
    long now = nanos.getAsLong();
    long due = reportNanos.get();
    if (now - due >= 0 && reportNanos.compareAndSet(due, now + REPORT_NANOS)) {
      onDelay.accept(refused);
    }
  }

  /// The jitter spreads the parallel reads of a restore.
  private void pause(Duration longest, S3Exception refused) {
    long millis = longest.toMillis();
    try {
      sleeper.sleep(Duration.ofMillis(ThreadLocalRandom.current().nextLong(millis / 2, millis)));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw refused;
    }
  }
}
