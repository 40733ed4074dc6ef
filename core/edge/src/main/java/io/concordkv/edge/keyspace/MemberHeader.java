package io.concordkv.edge.keyspace;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/// Adds the id of this member to the responses of a sharded keyspace. A client learns from the
/// header that the keyspace is sharded, and which member is behind an endpoint. So it can send
/// calls to the member with the shard.
public final class MemberHeader implements ServerInterceptor {
  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("concord-member", Metadata.ASCII_STRING_MARSHALLER);

  private final String member;

  public MemberHeader(long member) {
    this.member = Long.toUnsignedString(member);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          private boolean sent;

          @Override
          public void sendHeaders(Metadata answer) {
            sent = true;
            answer.put(HEADER, member);
            super.sendHeaders(answer);
          }

          @Override
          public void close(Status status, Metadata trailers) {
            // An error has no other headers.
            if (!sent) {
              trailers.put(HEADER, member);
            }
            super.close(status, trailers);
          }
        },
        headers);
  }
}
