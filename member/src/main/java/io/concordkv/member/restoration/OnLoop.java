package io.concordkv.member.restoration;

import io.concordkv.base.real.RealEnv;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/// Runs an operation on the directory of a stopped node.
public final class OnLoop {
  /// An operation on the loop. It reports its result once.
  public interface Work<T> {
    void run(RealEnv env, Consumer<T> then);
  }

  private OnLoop() {}

  /// Runs `work` and waits for its result. Rethrows its exception.
  public static <T> T await(Path directory, String name, Work<T> work) {
    var result = new CompletableFuture<T>();
    var env = RealEnv.open(directory, name, result::completeExceptionally);
    env.loop()
        .post(() -> {
          try {
            work.run(env, result::complete);
          } catch (RuntimeException | Error failure) {
            result.completeExceptionally(failure);
          }
        });
    try {
      return result.join();
    } catch (CompletionException e) {
      switch (e.getCause()) {
        case RuntimeException failure -> throw failure;
        case Error failure -> throw failure;
        case null, default -> throw e;
      }
    } finally {
      env.close();
    }
  }
}
