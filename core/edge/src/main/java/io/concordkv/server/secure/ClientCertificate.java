package io.concordkv.server.secure;

import io.grpc.Attributes;
import io.grpc.ServerCall;
import org.jspecify.annotations.Nullable;

/// The identity that a client proved with its TLS certificate.
///
/// Only gRPC calls have it. An HTTP request may come through a proxy, whose certificate says
/// nothing about the user.
public final class ClientCertificate {
  private static final Attributes.Key<String> COMMON_NAME =
      Attributes.Key.create("io.concordkv.client-certificate-common-name");

  private ClientCertificate() {}

  /// Returns the common name of the verified certificate of the client. Null if the server does not
  /// authenticate clients by certificates (`--client-cert-auth`), or if the name is empty.
  public static @Nullable String commonName(ServerCall<?, ?> call) {
    return call.getAttributes().get(COMMON_NAME);
  }

  /// Returns the attributes of a connection, with the common name of its client.
  public static Attributes with(Attributes connection, String commonName) {
    return commonName.isEmpty()
        ? connection.toBuilder().discard(COMMON_NAME).build()
        : connection.toBuilder().set(COMMON_NAME, commonName).build();
  }
}
