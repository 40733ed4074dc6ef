package io.concordkv.transport;

import org.jspecify.annotations.Nullable;

/// The priority of a frame: it never waits behind frames of a later lane.
///
/// For each node, a lane has its own bounded queue and, over a network, its own connection. At the
/// receiver, the earlier lane is handled first ([Inbox]). So traffic on later lanes delays a
/// heartbeat only by its share of the bandwidth and by the one batch that is being handled.
public enum Lane {
  /// Heartbeats, votes and their responses: small, urgent and rare.
  CONTROL(0),
  /// Entries, their acknowledgements, and requests that clients wait for.
  DATA(1),
  /// Snapshots. They are handled only when no entries wait.
  BULK(2);

  private static final Lane[] BY_CODE = values();

  private final int code;

  Lane(int code) {
    this.code = code;
  }

  /// The code of the lane in a frame: 0, 1 or 2.
  public int code() {
    return code;
  }

  /// The lane with this code, or null.
  public static @Nullable Lane of(int code) {
    return code >= 0 && code < BY_CODE.length ? BY_CODE[code] : null;
  }
}
