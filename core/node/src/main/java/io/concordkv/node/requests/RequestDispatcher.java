package io.concordkv.node.requests;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Scheduler;
import io.concordkv.node.api.ForwardingReply;
import io.concordkv.node.api.Reply;
import java.util.function.Consumer;

/// Runs requests and cancellations from any thread on the node's loop.
public final class RequestDispatcher {
  private final Scheduler loop;

  public RequestDispatcher(Scheduler loop) {
    this.loop = loop;
  }

  /// Runs `request` on the loop, unless the caller has ended the call by then. `request` gets a
  /// reply whose [Reply#whenCancelled] runs tasks on the loop.
  public <T> void start(Reply<T> reply, Consumer<Reply<T>> request) {
    loop.post(() -> {
      if (reply.cancelled()) {
        reply.failed(new ConcordException(ErrorCode.CANCELED));
      } else {
        request.accept(new OnLoop<>(reply, loop));
      }
    });
  }

  public Scheduler loop() {
    return loop;
  }

  /// Runs `task` on the loop.
  public void run(Runnable task) {
    loop.post(task);
  }

  private record OnLoop<T>(Reply<T> request, Scheduler loop) implements ForwardingReply<T> {
    @Override
    public void done(T answer) {
      request.done(answer);
    }

    @Override
    public void whenCancelled(Runnable task) {
      request.whenCancelled(() -> loop.post(task));
    }

    @Override
    public void whenSent(Runnable task) {
      request.whenSent(() -> loop.post(task));
    }
  }
}
