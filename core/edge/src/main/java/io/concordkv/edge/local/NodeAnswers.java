package io.concordkv.edge.local;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Reply;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Waits for responses of the node, on a virtual thread.
///
/// @param cancelled ends a wait
/// @param whenSent takes the task that frees the memory of a response
public record NodeAnswers(Caller caller, BooleanSupplier cancelled, Consumer<Runnable> whenSent) {
  private static final long CHECK_MILLIS = 200;

  /// The node has shorter limits of its own, but a stopped one never responds.
  private static final long PATIENCE_MILLIS = 60_000;

  /// Waits at most a minute for a request of the cluster itself, which no caller can cancel.
  public static <T> T ofCluster(Consumer<Reply<T>> request) {
    try {
      return new NodeAnswers(Caller.CLUSTER, () -> false, Runnable::run)
          .await(request, PATIENCE_MILLIS, ErrorCode.STOPPED);
    } catch (RejectedExecutionException _) {
      throw new ConcordException(ErrorCode.STOPPED);
    }
  }

  /// The same without a check of permissions.
  public NodeAnswers asCluster() {
    return new NodeAnswers(Caller.CLUSTER, cancelled, whenSent);
  }

  /// @throws ConcordException the error of the node
  public <T> T await(Consumer<Reply<T>> request) {
    return await(request, Long.MAX_VALUE, ErrorCode.CANCELED);
  }

  private <T> T await(Consumer<Reply<T>> request, long patienceMillis, ErrorCode interrupted) {
    var reply = new Awaited<T>(this, new CompletableFuture<>());
    request.accept(reply);
    for (long millis = CHECK_MILLIS; !cancelled.getAsBoolean(); millis += CHECK_MILLIS) {
      try {
        return reply.result.get(CHECK_MILLIS, TimeUnit.MILLISECONDS);
      } catch (ExecutionException e) {
        throw (ConcordException) Objects.requireNonNull(e.getCause());
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new ConcordException(interrupted);
      } catch (TimeoutException _) {
        if (millis >= patienceMillis) {
          throw new ConcordException(ErrorCode.TIMEOUT);
        }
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
