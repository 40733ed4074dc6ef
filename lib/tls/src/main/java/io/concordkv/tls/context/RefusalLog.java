package io.concordkv.tls.context;

import java.util.function.Consumer;

/// Reports refused connections, at most [#BURST] at once and one a second in the long run: anybody
/// who reaches a port can cause them. Thread-safe.
public final class RefusalLog {
  static final int BURST = 20;
  private static final long PAUSE_NANOS = 1_000_000_000;

  private final Consumer<String> log;

  // The fields below are guarded by this.
  private long freeAtNanos = System.nanoTime() - BURST * PAUSE_NANOS;

  /// The refusals since the last reported one.
  private long omitted;

  public RefusalLog(Consumer<String> log) {
    this.log = log;
  }

  /// @param text names the other side and the reason
  public void report(String text) {
    long missing;
    synchronized (this) {
      long now = System.nanoTime();
      freeAtNanos = Math.max(freeAtNanos, now - BURST * PAUSE_NANOS);
      if (freeAtNanos + PAUSE_NANOS - now > 0) {
        omitted++;
        return;
      }
      freeAtNanos += PAUSE_NANOS;
      missing = omitted;
      omitted = 0;
    }
    log.accept(
        missing == 0
            ? text
            : text + " (" + missing + " more connections were rejected since the last message)");
  }
}
