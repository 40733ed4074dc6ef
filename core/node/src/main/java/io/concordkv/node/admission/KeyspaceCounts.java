package io.concordkv.node.admission;

/// The calls to a keyspace since the start of this node. On the loop.
public final class KeyspaceCounts {
  /// The counted quantities.
  public enum Count {
    READS,
    WRITES,
    /// Keys and values in responses.
    READ_BYTES,
    /// Keys and values in successful writes.
    WRITTEN_BYTES,
    /// Calls that did not start at once.
    DELAYED,
    WAIT_NANOS,
    /// Calls that could not start in time, or found the queue full.
    REFUSED,
    /// Calls beyond the rate limit, also if it only reports.
    RATE_LIMITED,
    /// Calls that wait now.
    WAITING
  }

  private final long[] counts = new long[Count.values().length];

  KeyspaceCounts() {}

  @SuppressWarnings("EnumOrdinal") // Each call counts, and a map would box the numbers.
  void add(Count count, long amount) {
    counts[count.ordinal()] += amount;
  }

  @SuppressWarnings("EnumOrdinal")
  public long get(Count count) {
    return counts[count.ordinal()];
  }
}
