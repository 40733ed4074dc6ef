package io.concordkv.embedded.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.storage.engine.Engine;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Frees the space of overwritten and deleted data and of the unneeded log, and reports the end.
///
/// Owned by the store's loop.
public final class ManualCompaction {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  /// On a full disk, the compaction fails after this time without progress.
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(10);

  /// The listeners. Exactly one of `done` and `failed` is called.
  ///
  /// @param progress receives the estimated bytes left to process, on the loop
  /// @param failed receives damage, a full disk, or that the store was closed; no data is lost
  public record Request(LongConsumer progress, Runnable done, Consumer<Throwable> failed) {}

  private final Env env;
  private final OpenEngine current;
  private final Engine engine;
  private final LogTrimmer trimmer;
  private final ViewRenewal views;
  private final long commit;
  private final BooleanSupplier isClosing;
  private final Request request;
  private final @Nullable FileException diskFullBefore;

  /// The lowest remaining work so far. A lower one counts as progress.
  private long leastDebtBytes = Long.MAX_VALUE;

  /// The time of the last progress.
  private long lastProgressNanos;

  /// @param commit everything up to this commit is flushed and compacted
  ManualCompaction(
      Env env,
      OpenEngine current,
      LogTrimmer trimmer,
      ViewRenewal views,
      long commit,
      BooleanSupplier isClosing,
      Request request) {
    this.env = env;
    this.current = current;
    this.engine = current.engine;
    diskFullBefore = current.env.lastDiskFull();
    this.trimmer = trimmer;
    this.views = views;
    this.commit = commit;
    this.isClosing = isClosing;
    this.request = request;
  }

  void begin() {
    engine.reclaim();
    poll();
  }

  /// The end of the old view can cause more work, in a task that the renewal posts. So the engine
  /// must be idle before the renewal and after that task.
  private void poll() {
    boolean wasIdle =
        !isClosing.getAsBoolean() && trimmer.flushUpTo(commit) && engine.metrics().debtBytes() == 0;
    views.renew();
    env.loop().post(() -> check(wasIdle));
  }

  private void check(boolean wasIdle) {
    var damage = engine.damage();
    if (damage != null) {
      request.failed().accept(damage);
      return;
    }
    if (isClosing.getAsBoolean()) {
      request
          .failed()
          .accept(new ConcordException(ErrorCode.CANCELED, "the store was closed before the end"));
      return;
    }
    long left = engine.metrics().debtBytes();
    if (wasIdle && left == 0) {
      request.done().run();
      return;
    }
    if (left < leastDebtBytes) {
      leastDebtBytes = left;
      lastProgressNanos = env.clock().nanos();
    }
    var full = current.env.lastDiskFull();
    if (full != null
        && full != diskFullBefore
        && env.clock().nanos() - lastProgressNanos >= STALL_TIMEOUT.toNanos()) {
      request
          .failed()
          .accept(
              new ConcordException(
                  ErrorCode.NO_SPACE,
                  "the disk has no space for the compacted data: "
                      + full.getMessage()
                      + ". Free disk space, or delete more keys"));
      return;
    }
    request.progress().accept(left);
    var _ = env.loop().after(POLL_INTERVAL, this::poll);
  }
}
