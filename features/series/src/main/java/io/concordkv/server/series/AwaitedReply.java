package io.concordkv.server.series;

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
import java.util.function.Consumer;

/// A request to the node for which a virtual thread waits.
final class AwaitedReply<T> implements Reply<T> {
  /// The node has shorter limits of its own, but a stopped one never answers.
  private static final long PATIENCE_SECONDS = 60;

  private final CompletableFuture<T> result = new CompletableFuture<>();

  private AwaitedReply() {}

  /// Sends a request with the permissions of the cluster. Returns its answer, or throws its error.
  static <T> T of(Consumer<Reply<T>> request) {
    var reply = new AwaitedReply<T>();
    try {
      request.accept(reply);
      return reply.result.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw (ConcordException) Objects.requireNonNull(e.getCause());
    } catch (TimeoutException _) {
      throw new ConcordException(ErrorCode.TIMEOUT);
    } catch (RejectedExecutionException _) {
      throw new ConcordException(ErrorCode.STOPPED);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new ConcordException(ErrorCode.STOPPED);
    }
  }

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
    return Caller.CLUSTER;
  }
}
