package io.concordkv.server.index;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Reply;
import io.concordkv.server.call.UnaryCall;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Waits for answers of the node, on a virtual thread.
///
/// @param cancelled ends a wait
/// @param whenSent takes the task that frees the memory of an answer
record NodeAnswers(Caller caller, BooleanSupplier cancelled, Consumer<Runnable> whenSent) {
  private static final long CHECK_MILLIS = 200;

  static NodeAnswers of(UnaryCall<?> call) {
    return new NodeAnswers(call, call::ended, call::whenSent);
  }

  /// The same without a check of permissions.
  NodeAnswers asCluster() {
    return new NodeAnswers(Caller.CLUSTER, cancelled, whenSent);
  }

  /// @throws ConcordException the error of the node
  <T> T await(Consumer<Reply<T>> request) {
    var reply = new Awaited<T>(this, new CompletableFuture<>());
    request.accept(reply);
    while (!cancelled.getAsBoolean()) {
      try {
        return reply.result.get(CHECK_MILLIS, TimeUnit.MILLISECONDS);
      } catch (ExecutionException e) {
        throw (ConcordException) Objects.requireNonNull(e.getCause());
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        break;
      } catch (TimeoutException _) {
        // A stopped node never answers.
      }
    }
    throw new ConcordException(ErrorCode.CANCELED);
  }

  private record Awaited<T>(NodeAnswers of, CompletableFuture<T> result) implements Reply<T> {
    @Override
    public void done(T answer) {
      result.complete(answer);
    }

    @Override
    public void failed(ConcordException error) {
      result.completeExceptionally(error);
    }

    @Override
    public Caller caller() {
      return of.caller;
    }

    @Override
    public boolean cancelled() {
      return of.cancelled.getAsBoolean();
    }

    @Override
    public void whenSent(Runnable task) {
      of.whenSent.accept(task);
    }
  }
}
