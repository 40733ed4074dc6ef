package io.concordkv.server;

import io.concordkv.tls.context.RefusalLog;
import io.concordkv.tls.context.TlsFailure;
import io.netty.channel.Channel;
import java.nio.channels.ClosedChannelException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs connections of clients that were refused before their first request.
final class RefusedConnections {
  private static final Logger LOG = LoggerFactory.getLogger(RefusedConnections.class);
  private static final RefusalLog LIMITED = new RefusalLog(LOG::warn);

  private RefusedConnections() {}

  /// A closed connection is no cause for a warning: clients dial all endpoints, and exit after the
  /// first response.
  static void reportHandshake(Channel channel, Throwable failure) {
    if (failure instanceof ClosedChannelException) {
      LOG.debug("closed during the TLS handshake client={}", channel.remoteAddress());
    } else {
      report(channel, TlsFailure.reason(failure));
    }
  }

  static void report(Channel channel, String reason) {
    var client = String.valueOf(channel.remoteAddress());
    // Clients of a Unix socket have no address.
    var address = client.isEmpty() ? String.valueOf(channel.localAddress()) : client;
    LIMITED.report("rejected client=%s reason=\"%s\"".formatted(address, reason));
  }
}
