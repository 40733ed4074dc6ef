package io.concordkv.client.internal.connect;

import io.grpc.CallOptions;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;

/// What gRPC did with one call: whether the request was handed to a live connection, and whether
/// the other end responded. A write may be repeated only while [#sent] is false.
public final class CallTrace extends ClientStreamTracer {
  /// The header that names the history of a keyspace. An etcd never sends it.
  public static final Metadata.Key<String> HISTORY =
      Metadata.Key.of("concord-history", Metadata.ASCII_STRING_MARSHALLER);

  private volatile boolean sent;
  private volatile boolean answered;
  private volatile boolean ended;

  /// Returns `options` for a call that this trace follows.
  public CallOptions follow(CallOptions options) {
    return options.withStreamTracerFactory(
        new Factory() {
          @Override
          public ClientStreamTracer newClientStreamTracer(StreamInfo info, Metadata headers) {
            return CallTrace.this;
          }
        });
  }

  /// Whether a member may have received the request. It becomes true shortly before the first byte
  /// is sent.
  public boolean sent() {
    return sent;
  }

  /// Whether the status of the call came from the remote end.
  public boolean answered() {
    return answered;
  }

  /// Whether the remote end has completed the call. A connection can also fail within a response.
  public boolean ended() {
    return ended;
  }

  @Override
  public void outboundMessage(int sequence) {
    sent = true;
  }

  @Override
  public void inboundHeaders(Metadata headers) {
    answered = true;
  }

  @Override
  public void inboundTrailers(Metadata trailers) {
    ended = true;
    answered = true;
  }
}
