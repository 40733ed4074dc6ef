package io.concordkv.node.requests;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Scheduler;
import io.concordkv.node.api.Reply;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Lets other threads read the state of a node, which belongs to its event loop.
public final class NodeLoop {
  private final Scheduler loop;
  private final BooleanSupplier stopped;

  /// @param stopped whether the node has stopped; it is called on the loop
  public NodeLoop(Scheduler loop, BooleanSupplier stopped) {
    this.loop = loop;
    this.stopped = stopped;
  }

  /// Runs `task` on the loop, also after the node has stopped.
  public void post(Runnable task) {
    loop.post(task);
  }

  /// Replies with the result of `read`, which runs on the loop and must be short. Fails if the node
  /// has stopped, or if `read` throws a [ConcordException].
  public <T> void inspect(Supplier<T> read, Reply<T> reply) {
    loop.post(() -> {
      T result;
      try {
        if (stopped.getAsBoolean()) {
          throw new ConcordException(ErrorCode.STOPPED);
        }
        result = read.get();
      } catch (ConcordException refused) {
        reply.failed(refused);
        return;
      }
      reply.done(result);
    });
  }
}
