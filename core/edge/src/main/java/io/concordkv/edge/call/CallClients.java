package io.concordkv.edge.call;

import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.secure.PassedClient;
import io.grpc.ServerCall;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Names the client of a call for the admission. A call that another member has passed on belongs
/// to its first client.
final class CallClients {
  private static final Pattern UNPRINTABLE = Pattern.compile("\\p{C}");

  private CallClients() {}

  /// Negative for a client of another member; 0 if this member calls itself.
  static long connection(ServerCall<?, ?> call) {
    var passed = PassedClient.of(call);
    if (passed != null) {
      return Long.MIN_VALUE
          | passed.member() << 32
          | Integer.toUnsignedLong(passed.address().hashCode());
    }
    var connection = ClientConnection.of(call.getAttributes());
    return connection == null ? 0 : connection.number() + 1;
  }

  /// For example `10.0.0.7:51234 (user app, grpc-go/1.70.0)`.
  static String describe(ServerCall<?, ?> call) {
    var connection = ClientConnection.of(call.getAttributes());
    var user = connection == null || connection.user().isEmpty() ? "" : "user " + connection.user();
    var details =
        Stream.of(user, PassedClient.userAgentOf(call))
            .filter(detail -> !detail.isEmpty())
            .map(ClientConnection::shortened)
            .collect(Collectors.joining(", "));
    var text = PassedClient.addressOf(call) + (details.isEmpty() ? "" : " (" + details + ")");
    return UNPRINTABLE.matcher(text).replaceAll("?");
  }
}
