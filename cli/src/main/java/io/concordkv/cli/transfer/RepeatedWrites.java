package io.concordkv.cli.transfer;

import io.concordkv.client.ClientException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/// Repeats writes that are harmless a second time, while the cluster elects a leader or is busy.
public final class RepeatedWrites {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration PAUSE = Duration.ofMillis(200);

  private RepeatedWrites() {}

  public static <T> T run(Supplier<T> write) {
    long startNanos = System.nanoTime();
    while (true) {
      try {
        return write.get();
      } catch (ClientException e) {
        boolean passes =
            e instanceof ClientException.OutcomeUnknown
                || (e instanceof ClientException.Rejected refused && refused.isTemporary());
        if (!passes || System.nanoTime() - startNanos > PATIENCE.toNanos()) {
          throw e;
        }
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }
}
