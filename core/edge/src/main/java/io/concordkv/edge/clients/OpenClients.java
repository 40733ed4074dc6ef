package io.concordkv.edge.clients;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;

/// The clients of a member, in all keyspaces.
public record OpenClients(ClientConnections connections, OpenWatches watches) {

  /// The numbers begin at random, so that an id from before a restart hardly names another client.
  static AtomicLong numbers() {
    return new AtomicLong(ThreadLocalRandom.current().nextLong(1L << 28, 1L << 31));
  }
}
