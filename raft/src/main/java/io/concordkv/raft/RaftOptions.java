package io.concordkv.raft;

import io.concordkv.base.Check;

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

  public RaftOptions withMaxInflightBytes(long bytes) {
    return new RaftOptions(
        heartbeatTicks,
        maxAppendBytes,
        maxInflightMessages,
        bytes,
        maxUncommittedBytes,
        maxCommittedBytes,
        maxWaitingBytes,
        probeEntries);
  }

  public RaftOptions withMaxUncommittedBytes(long bytes) {
    return new RaftOptions(
        heartbeatTicks,
        maxAppendBytes,
        maxInflightMessages,
        maxInflightBytes,
        bytes,
        maxCommittedBytes,
        maxWaitingBytes,
        probeEntries);
  }
}
