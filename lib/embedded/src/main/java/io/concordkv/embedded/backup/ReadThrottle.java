package io.concordkv.embedded.backup;

import io.concordkv.base.env.Env;
import io.concordkv.embedded.access.LoopCalls;
import java.time.Duration;
import java.util.function.LongConsumer;

/// Blocks the calling thread so that it reads at most a given number of bytes per second.
public final class ReadThrottle implements LongConsumer {
  private static final Duration LEAST = Duration.ofMillis(5);

  private final Env env;
  private final LoopCalls calls;
  private final double nanosPerByte;
  private final long start;

  /// The bytes read since the start.
  private double bytes;

  public ReadThrottle(Env env, LoopCalls calls, long bytesPerSecond) {
    this.env = env;
    this.calls = calls;
    nanosPerByte = 1e9 / bytesPerSecond;
    start = env.clock().nanos();
  }

  /// Counts the bytes of a read. Throws if the store has stopped.
  @Override
  public void accept(long read) {
    calls.ensureRunning();
    bytes += read;
    var ahead = Duration.ofNanos((long) (bytes * nanosPerByte) - (env.clock().nanos() - start));
    if (ahead.compareTo(LEAST) > 0) {
      Boolean _ =
          calls.call(
              env.loop(),
              answer -> {
                var _ = env.loop().after(ahead, () -> answer.complete(true));
              });
    }
  }
}
