package io.concordkv.edge.keyspace;

import io.concordkv.node.HostedShard;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.proto.health.HealthGrpc;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/// A second name for each method of etcd, with the prefix `concordkv.`. Clients with a keyspace
/// call these names, so an etcd at the same address rejects their calls instead of ignoring the
/// keyspace.
///
/// Each health check offers the names, once all members have them. Any thread may call it.
public final class PrefixedMethods implements ServerInterceptor {
  private static final String PREFIX = "concordkv.";

  private static final Metadata.Key<String> OFFER =
      Metadata.Key.of("concord-prefixed", Metadata.ASCII_STRING_MARSHALLER);

  private volatile boolean offered;

  public PrefixedMethods(HostedShard defaultShard) {
    defaultShard.observeFinalized(
        newest -> offered = newest.level() >= ClusterFeature.RESENT_OUTCOMES.level());
  }

  /// Returns the name of a method without the prefix.
  public static String plain(String name) {
    return name.startsWith(PREFIX + "etcdserverpb.") ? name.substring(PREFIX.length()) : name;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!offered || !HealthGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
      return next.startCall(call, headers);
    }
    return next.startCall(
        new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
          @Override
          public void sendHeaders(Metadata sent) {
            sent.put(OFFER, "true");
            super.sendHeaders(sent);
          }

          // A member without a leader fails the check, but still serves some reads.
          @Override
          public void close(Status status, Metadata trailers) {
            if (!status.isOk()) {
              trailers.put(OFFER, "true");
            }
            super.close(status, trailers);
          }
        },
        headers);
  }
}
