package io.concordkv.server;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Queues the responses of a call, and its end.
final class StreamResponses<T> implements StreamObserver<T> {
  private final BlockingQueue<Supplier<T>> queue = new LinkedBlockingQueue<>();

  /// Waits for the next response. Throws `StatusRuntimeException` if the call has ended instead.
  T next() {
    try {
      var next = queue.poll(60, TimeUnit.SECONDS);
      if (next == null) {
        throw new AssertionError("the call neither responds nor ends");
      }
      return next.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void onNext(T response) {
    queue.add(() -> response);
  }

  @Override
  public void onError(Throwable error) {
    queue.add(() -> {
      throw Status.fromThrowable(error).asRuntimeException();
    });
  }

  @Override
  public void onCompleted() {
    onError(Status.OK.asException());
  }
}
