package io.concordkv.edge.store;

import java.util.LinkedHashMap;

/// The keyspaces that needed no user a moment ago. A client without a user need not be identified
/// there again: if the keyspace has got users meanwhile, its replicas refuse the client.
///
/// Any thread may call it.
final class OpenKeyspaces {
  static final long VALID_NANOS = 1_000_000_000;

  private static final int MAX_KEYSPACES = 1000;

  /// The time at which each one stops to count.
  private final LinkedHashMap<String, Long> ends = new LinkedHashMap<>();

  synchronized void add(String name, long nowNanos) {
    ends.remove(name);
    ends.put(name, nowNanos + VALID_NANOS);
    if (ends.size() > MAX_KEYSPACES) {
      var _ = ends.pollFirstEntry();
    }
  }

  synchronized boolean contains(String name, long nowNanos) {
    var end = ends.get(name);
    return end != null && nowNanos - end < 0;
  }
}
