package io.concordkv.node.maintenance;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.node.shard.StateReads;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Reads of large parts of the stored state, in the background. If one meets damaged data, only
/// this read fails, and the repair begins. On the loop.
public final class StateScans {
  private final Env env;
  private final Consumer<CorruptionError> damaged;

  /// @param damaged begins the repair. It throws the error if there is no peer, which stops the
  ///   node
  StateScans(Env env, Consumer<CorruptionError> damaged) {
    this.env = env;
    this.damaged = damaged;
  }

  Env env() {
    return env;
  }

  <T> void run(Supplier<T> read, Consumer<T> then, Consumer<ConcordException> failed) {
    StateReads.run(
        env,
        Lane.BACKGROUND,
        read,
        then,
        damage -> {
          failed.accept(new ConcordException(ErrorCode.CORRUPT));
          damaged.accept(damage);
        });
  }
}
