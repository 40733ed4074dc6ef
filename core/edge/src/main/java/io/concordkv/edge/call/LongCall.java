package io.concordkv.edge.call;

import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.api.Caller;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;

/// A stream that stays open until the client, the node or the stopping server ends it.
///
/// Requests arrive on an I/O thread, responds on the loop of the node, and the end on any thread.
/// `this` guards their shared state.
public abstract class LongCall<Q, A> extends ServerCall.Listener<ReceivedMessage<Q>>
    implements OpenStreams.Stream {
  /// Set if the users of another keyspace have admitted the call.
  static final Context.Key<Admission> ADMISSION = Context.key("io.concordkv.admission");

  interface Admission {
    /// Runs `end` when the caller loses its access. Returns the task that stops this.
    Runnable follow(Runnable end);
  }

  /// Stops watching the caller's session.
  private volatile Runnable unfollow = () -> {};

  private final ServerCall<ReceivedMessage<Q>, A> call;
  private final OpenStreams streams;
  private final boolean needsLeader;
  private final Caller sender;

  /// Whether the stream has ended. Nothing is sent afterwards.
  private boolean ended;

  public LongCall(ServerCall<ReceivedMessage<Q>, A> call, Metadata headers, OpenStreams streams) {
    this.call = call;
    this.streams = streams;
    this.needsLeader = LeaderRule.askedFor(headers);
    this.sender = new CallSender(call, headers);
  }

  /// Requests the first message. Call it once, after construction.
  public final ServerCall.Listener<ReceivedMessage<Q>> begin() {
    var admission = ADMISSION.get();
    if (admission != null && endless()) {
      unfollow = admission.follow(() -> end(ErrorStatuses.SESSION_ENDED));
    }
    streams.add(this);
    next();
    return this;
  }

  /// The client, whose permissions count for each message.
  protected final Caller sender() {
    return sender;
  }

  protected final ServerCall<ReceivedMessage<Q>, A> call() {
    return call;
  }

  /// Requests the next message.
  protected final void next() {
    call.request(1);
  }

  /// Sends the response headers. Call it once, before the first response.
  protected final synchronized void open() {
    if (!ended) {
      call.sendHeaders(new Metadata());
    }
  }

  /// Returns false, without sending, if the call has ended.
  protected final synchronized boolean send(A message) {
    if (!ended) {
      call.sendMessage(message);
    }
    return !ended;
  }

  protected abstract void received(Q request);

  /// Called once, when the call has ended.
  protected abstract void ended();

  @Override
  public final void onMessage(ReceivedMessage<Q> message) {
    switch (message) {
      case ReceivedMessage.Refused<Q>(var why) -> end(why);
      case ReceivedMessage.Message<Q>(var request, _, _) -> received(request);
    }
  }

  @Override
  public final boolean needsLeader() {
    return needsLeader;
  }

  @Override
  public final void end(Status why) {
    synchronized (this) {
      if (ended) {
        return;
      }
      ended = true;
      // gRPC may have ended the call with a status of its own, which this one would overtake.
      if (!call.isCancelled()) {
        call.close(why, new Metadata());
      }
    }
    streams.remove(this);
    unfollow.run();
    ended();
  }
}
