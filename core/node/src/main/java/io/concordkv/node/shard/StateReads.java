package io.concordkv.node.shard;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Reads of the stored state on workers. An error on a worker stops the node. Damaged data is
/// expected and can be repaired, so it goes back to the loop instead.
public final class StateReads {
  private StateReads() {}

  /// Runs `read` on a worker. Then one of the others runs on the loop: `then` with the result, or
  /// `damaged` if the read met damaged data.
  public static <T> void run(
      Env env, Lane lane, Supplier<T> read, Consumer<T> then, Consumer<CorruptionError> damaged) {
    env.workers().run(lane, () -> attempt(read, then, damaged), env.loop(), Runnable::run);
  }

  /// The continuation of a read.
  private static <T> Runnable attempt(
      Supplier<T> read, Consumer<T> then, Consumer<CorruptionError> damaged) {
    try {
      var result = read.get();
      return () -> then.accept(result);
    } catch (CorruptionError met) {
      return () -> damaged.accept(met);
    }
  }
}
