package io.concordkv.raft;

import io.concordkv.base.Check;
import java.time.Duration;

/// The limits of a member's queues and messages. See [RaftConfig] for each.
public record RaftOptions(
    int heartbeatTicks,
    long maxAppendBytes,
    int maxInflightMessages,
    long maxInflightBytes,
    long maxUncommittedBytes,
    long maxCommittedBytes,
    long maxWaitingBytes,
    int probeEntries) {
  public static final RaftOptions DEFAULT =
      new RaftOptions(1, 1 << 20, 256, 16 << 20, 64 << 20, 4 << 20, 64 << 20, 0);

  public RaftOptions {
    Check.that(maxInflightMessages > 0, "maxInflightMessages is positive");
  }

  /// Multiplies the appends in flight for each 10 ms of a round trip. With a full window, writes
  /// would wait for a second round trip.
  public RaftOptions forRoundTrip(Duration roundTrip) {
    int windows = Math.clamp(Math.ceilDiv(roundTrip.toMillis(), 10), 1, 100);
    return with(maxInflightMessages * windows, maxInflightBytes, maxUncommittedBytes);
  }

  public RaftOptions withMaxInflightBytes(long bytes) {
    return with(maxInflightMessages, bytes, maxUncommittedBytes);
  }

  public RaftOptions withMaxUncommittedBytes(long bytes) {
    return with(maxInflightMessages, maxInflightBytes, bytes);
  }

  private RaftOptions with(
      int maxInflightMessages, long maxInflightBytes, long maxUncommittedBytes) {
    return new RaftOptions(
        heartbeatTicks,
        maxAppendBytes,
        maxInflightMessages,
        maxInflightBytes,
        maxUncommittedBytes,
        maxCommittedBytes,
        maxWaitingBytes,
        probeEntries);
  }
}
