package io.concordkv.edge.keyspace;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicInteger;

/// A call that another node serves. Each side gets the next message only when it can take one, so
/// this node buffers few messages.
///
/// gRPC passes the deadline and the cancellation of the received call on by itself: both are in the
/// context of the call.
final class PassedCall<A> extends ServerCall.Listener<byte[]> {
  /// The other node has stopped during the call, or its connection has ended.
  static final Status LOST =
      Status.UNAVAILABLE.withDescription(
          "concordkv: the member that has the keyspace or shard does not respond. A change may have"
              + " taken effect. `concord shard list` shows the members");

  private final ServerCall<byte[], A> from;
  private final ClientCall<byte[], A> to;

  /// Messages that each side may send as soon as the other side can take them.
  private final AtomicInteger wantedRequests = new AtomicInteger();

  private final AtomicInteger wantedAnswers = new AtomicInteger();

  PassedCall(ServerCall<byte[], A> from, ClientCall<byte[], A> to) {
    this.from = from;
    this.to = to;
  }

  ServerCall.Listener<byte[]> start(Metadata headers) {
    to.start(new Answers(), headers);
    to.request(1);
    from.request(1);
    return this;
  }

  @Override
  public void onMessage(byte[] request) {
    to.sendMessage(request);
    wantedRequests.incrementAndGet();
    wantRequests();
  }

  private void wantRequests() {
    if (to.isReady()) {
      int wanted = wantedRequests.getAndSet(0);
      if (wanted > 0) {
        from.request(wanted);
      }
    }
  }

  private void wantAnswers() {
    if (from.isReady()) {
      int wanted = wantedAnswers.getAndSet(0);
      if (wanted > 0) {
        to.request(wanted);
      }
    }
  }

  @Override
  public void onHalfClose() {
    to.halfClose();
  }

  @Override
  public void onCancel() {
    to.cancel("the client has ended the call", null);
  }

  @Override
  public void onReady() {
    wantAnswers();
  }

  private final class Answers extends ClientCall.Listener<A> {
    @Override
    public void onHeaders(Metadata headers) {
      if (!from.isCancelled()) {
        from.sendHeaders(headers);
      }
    }

    @Override
    public void onMessage(A answer) {
      if (!from.isCancelled()) {
        from.sendMessage(answer);
        wantedAnswers.incrementAndGet();
        wantAnswers();
      }
    }

    @Override
    public void onReady() {
      wantRequests();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!from.isCancelled()) {
        boolean lost = status.getCode() == Status.Code.UNAVAILABLE && status.getCause() != null;
        from.close(lost ? LOST : status, trailers);
      }
    }
  }
}
