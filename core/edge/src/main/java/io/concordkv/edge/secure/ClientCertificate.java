package io.concordkv.edge.secure;

import io.concordkv.node.api.CallerCredentials.BoundCertificate;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall;
import io.grpc.ServerCall;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import org.jspecify.annotations.Nullable;

/// The identity that a client proved with its TLS certificate.
///
/// Only gRPC calls have it. An HTTP request may come through a proxy, whose certificate says
/// nothing about the user. The name on its channel only confines it to a keyspace.
public final class ClientCertificate {
  private static final Attributes.Key<String> COMMON_NAME =
      Attributes.Key.create("io.concordkv.client-certificate-common-name");

  private static final Attributes.Key<BoundCertificate> BOUND =
      Attributes.Key.create("io.concordkv.client-certificate-binding");
  private static final AttributeKey<String> OF_CHANNEL =
      AttributeKey.valueOf("io.concordkv.client-certificate-common-name");

  private ClientCertificate() {}

  /// Returns the common name of the verified certificate of the client. Null if the server does not
  /// authenticate clients by certificates (`--client-cert-auth`), or if the name is empty.
  public static @Nullable String commonName(ServerCall<?, ?> call) {
    return call.getAttributes().get(COMMON_NAME);
  }

  /// Returns the common name of the client's verified certificate from the attributes of a
  /// connection, or null if it has none.
  public static @Nullable String commonName(Attributes connection) {
    return connection.get(COMMON_NAME);
  }

  /// Returns the common name that [#keep] has stored with `channel`, or null if there is none.
  public static @Nullable String commonName(Channel channel) {
    return channel.attr(OF_CHANNEL).get();
  }

  /// Stores the common name in the attributes of a connection with its channel.
  public static void keep(Attributes connection, Channel channel) {
    channel.attr(OF_CHANNEL).set(commonName(connection));
  }

  /// Returns the keyspace and the user that the certificate is bound to, or null if it is not
  /// bound.
  public static @Nullable BoundCertificate binding(ServerCall<?, ?> call) {
    return call.getAttributes().get(BOUND);
  }

  /// Returns `call` with the binding of its certificate.
  public static <Q, A> ServerCall<Q, A> bound(ServerCall<Q, A> call, BoundCertificate binding) {
    var attributes = call.getAttributes().toBuilder().set(BOUND, binding).build();
    return new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
      @Override
      public Attributes getAttributes() {
        return attributes;
      }
    };
  }

  /// Returns the attributes of a connection, with the common name of its client.
  public static Attributes with(Attributes connection, String commonName) {
    return commonName.isEmpty()
        ? connection.toBuilder().discard(COMMON_NAME).build()
        : connection.toBuilder().set(COMMON_NAME, commonName).build();
  }
}
