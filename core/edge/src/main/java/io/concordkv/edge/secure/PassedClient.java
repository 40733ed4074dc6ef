package io.concordkv.edge.secure;

import io.concordkv.edge.clients.ClientConnection;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/// The client of a call that another member has passed on. That member has proved this statement.
///
/// @param address the address of the client, as the first member saw it
/// @param userAgent as the client claims it; no signature covers it
/// @param member the id of the member that sent the call here
public record PassedClient(String address, String userAgent, long member) {
  private static final Attributes.Key<PassedClient> KEY =
      Attributes.Key.create("io.concordkv.passed-client");

  /// Returns null if the call comes from its client, or if no member has proved otherwise.
  public static @Nullable PassedClient of(ServerCall<?, ?> call) {
    return call.getAttributes().get(KEY);
  }

  /// Returns the address of the client of any call, or an empty text if it is unknown.
  public static String addressOf(ServerCall<?, ?> call) {
    var passed = of(call);
    if (passed != null) {
      return passed.address;
    }
    return textOf(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
  }

  /// Returns the user agent of the client of any call, or an empty text if it is unknown.
  public static String userAgentOf(ServerCall<?, ?> call) {
    var passed = of(call);
    var connection = ClientConnection.of(call.getAttributes());
    return passed != null ? passed.userAgent : connection == null ? "" : connection.userAgent();
  }

  /// Returns an address as logs and lists show it.
  public static String textOf(@Nullable SocketAddress address) {
    var text = address == null ? "" : address.toString();
    return text.startsWith("/") ? text.substring(1) : text;
  }

  /// Returns the attributes of the connection of a member, with this client in its place.
  ///
  /// @param commonName the common name of the client's certificate, or empty if it has none
  public Attributes replace(Attributes connection, String commonName) {
    return ClientCertificate.with(connection, commonName).toBuilder().set(KEY, this).build();
  }
}
