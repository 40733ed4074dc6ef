package io.concordkv.server;

import io.concordkv.base.Check;
import io.concordkv.edge.wire.NetworkLimits;
import java.time.Duration;

/// Limits of a client connection, and the pings that detect a dead one.
///
/// @param maxStreams limit of concurrent calls
/// @param shortestPing minimum interval between pings of a client; a client that pings more often
///   is disconnected
/// @param pingInterval the silence of the client after which the server sends a ping, or 0 for
///   never
/// @param pingTimeout the time that the client has to respond to a ping, or 0 if the server sends
///   no pings
public record ConnectionRules(
    int maxStreams, Duration shortestPing, Duration pingInterval, Duration pingTimeout) {
  public static final ConnectionRules DEFAULT =
      new ConnectionRules(
          NetworkLimits.GRPC_CALLS,
          Duration.ofSeconds(NetworkLimits.CLIENT_PING_SECONDS),
          Duration.ofHours(NetworkLimits.PING_HOURS),
          Duration.ofSeconds(NetworkLimits.PING_TIMEOUT_SECONDS));

  public ConnectionRules {
    Check.that(maxStreams > 0, "maxStreams must be positive");
    Check.that(
        !shortestPing.isNegative() && !pingInterval.isNegative() && !pingTimeout.isNegative(),
        "durations must not be negative");
  }

  boolean pings() {
    return pingInterval.isPositive() && pingTimeout.isPositive();
  }
}
