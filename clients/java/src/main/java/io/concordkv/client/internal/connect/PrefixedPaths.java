package io.concordkv.client.internal.connect;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

/// Sends the calls of etcd's services to paths that etcd lacks, once the member has offered them.
/// An etcd would ignore the keyspace of a call, and change its own keys.
///
/// A health check cannot prevent that: gRPC can replace the connection between the check and the
/// call, and a proxy can lead both to different servers.
public final class PrefixedPaths implements ClientInterceptor {
  /// The status of a call or a check at a server that would ignore the keyspace.
  public static final Status NO_KEYSPACES =
      Status.UNAVAILABLE.withDescription(
          "the server has no keyspaces (it is an etcd, or a proxy leads to one or drops health checks)");

  /// A call or a new watch fails after this many rejections. A proxy may alternate between servers.
  public static final int MAX_REJECTIONS = 6;

  private static final String PREFIX = "concordkv.";
  private static final String ETCD = "etcdserverpb.";

  private static final Metadata.Key<String> OFFER =
      Metadata.Key.of("concord-prefixed", Metadata.ASCII_STRING_MARSHALLER);

  /// It stays true, since a finalized upgrade has no rollback.
  private volatile boolean offered;

  /// Whether `status` is [#NO_KEYSPACES]. No server has executed such a call.
  public static boolean lacksKeyspaces(Status status) {
    return NO_KEYSPACES.equals(status);
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    var name = method.getFullMethodName();
    var sent =
        offered && name.startsWith(ETCD)
            ? method.toBuilder().setFullMethodName(PREFIX + name).build()
            : method;
    return new SimpleForwardingClientCall<>(next.newCall(sent, options)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onHeaders(Metadata received) {
                noteOffer(received);
                super.onHeaders(received);
              }

              @Override
              public void onClose(Status status, Metadata trailers) {
                noteOffer(trailers);
                super.onClose(isRejectedByEtcd(status) ? NO_KEYSPACES : status, trailers);
              }
            },
            headers);
      }
    };
  }

  private void noteOffer(Metadata received) {
    if (!offered && received.containsKey(OFFER)) {
      offered = true;
    }
  }

  private boolean isRejectedByEtcd(Status status) {
    return offered
        && status.getCode() == Status.Code.UNIMPLEMENTED
        && String.valueOf(status.getDescription()).startsWith("unknown service " + PREFIX);
  }
}
