package io.concordkv.embedded.store;

import io.concordkv.base.env.Env;
import java.time.Duration;

/// Flushes the engine before a store closes, so that the next opening has less of the log to
/// replay.
///
/// The flush is optional, since the log has all commits. It is skipped:
///
/// - if the engine cannot flush in the background;
/// - if the engine is damaged, so that the flush may never end;
/// - if there is little to flush, so that it would only create a small file.
///
/// It is abandoned on a full disk and after 5 seconds.
final class FinalFlush {
  /// Replaying this much of the log takes at most 0.1 seconds.
  private static final long MIN_REPLAY_BYTES = 8 << 20;

  private static final long LOG_FRACTION = 8;

  private static final Duration POLL_INTERVAL = Duration.ofMillis(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Env env;
  private final OpenEngine current;
  private final Runnable done;
  private final long wanted;
  private final long began;

  private FinalFlush(Env env, OpenEngine current, Runnable done) {
    this.env = env;
    this.current = current;
    this.done = done;
    wanted = current.engine.mark();
    began = env.clock().nanos();
  }

  /// Runs `done` when the flush has ended.
  ///
  /// @param logBytes the bytes of the log that the engine lacks
  /// @param allowedBytes the log size at which the engine is flushed anyway
  static void run(Env env, OpenEngine current, long logBytes, long allowedBytes, Runnable done) {
    current.env.abandonOnDiskFull();
    boolean much = logBytes >= Math.min(MIN_REPLAY_BYTES, allowedBytes / LOG_FRACTION);
    if (much && current.flushesInBackground()) {
      current.engine.flush();
      new FinalFlush(env, current, done).poll();
    } else {
      done.run();
    }
  }

  private void poll() {
    boolean late = env.clock().nanos() - began >= TIMEOUT.toNanos();
    boolean over = current.durableCommit() >= wanted || current.env.isAbandoned();
    if (late || over || current.engine.damage() != null) {
      env.reached("embedded/last-save");
      done.run();
    } else {
      var _ = env.loop().after(POLL_INTERVAL, this::poll);
    }
  }
}
