package io.concordkv.edge.call;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.ErrorStatuses;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.StatusException;

/// A stream whose responses come from virtual threads. These wait while the client does not read,
/// so this process buffers few responses.
public abstract class PacedCall<Q, A> extends LongCall<Q, A> {
  /// The work of one virtual thread.
  protected interface Work {
    void run() throws StatusException;
  }

  private final Object room = new Object();

  /// Whether the stream has ended, which releases the waiting threads.
  private boolean over;

  protected PacedCall(
      ServerCall<ReceivedMessage<Q>, A> call, Metadata headers, OpenStreams streams) {
    super(call, headers, streams);
  }

  /// Runs `work` on a virtual thread. Its error ends the call.
  protected final void start(Work work) {
    var _ =
        Thread.startVirtualThread(() -> {
          try {
            work.run();
          } catch (StatusException e) {
            end(e.getStatus());
          }
        });
  }

  /// Waits until the client can take a message. Fails if the call has ended.
  protected final void awaitRoom() throws StatusException {
    synchronized (room) {
      while (!over && !call().isReady()) {
        try {
          room.wait();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw ErrorStatuses.of(ErrorCode.CANCELED).asException();
        }
      }
      if (over) {
        throw ErrorStatuses.of(ErrorCode.CANCELED).asException();
      }
    }
  }

  /// Sends a message as soon as the client can take one. Returns when the client has most of it, so
  /// the reservation of the caller covers the buffered message.
  protected final void sendPaced(A message) throws StatusException {
    awaitRoom();
    boolean _ = send(message);
    awaitRoom();
  }

  @Override
  public final void onReady() {
    synchronized (room) {
      room.notifyAll();
    }
  }

  @Override
  public final void onCancel() {
    end(ErrorStatuses.of(ErrorCode.CANCELED));
  }

  @Override
  protected void ended() {
    synchronized (room) {
      over = true;
      room.notifyAll();
    }
  }
}
