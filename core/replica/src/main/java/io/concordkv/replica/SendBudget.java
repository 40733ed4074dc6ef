package io.concordkv.replica;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import java.util.TreeMap;

/// Limits the bytes of outgoing snapshots of this node, over all groups and followers. The budget
/// is refilled at every tick to the amount of one tick, so unused bytes are not carried over.
///
/// It also limits the streams to each member, since both ends hold parts and files for each one.
final class SendBudget {
  /// The parts of one stream in memory.
  private static final long STREAM_BYTES = 3 << 20;

  private static final int MAX_STREAMS = 16;

  /// The number of streams by their receiver.
  private final TreeMap<Long, Integer> streams = new TreeMap<>();

  private final int maxStreams;
  private final long bytesPerTick;

  /// The bytes that may still be sent in this tick. A large part makes it negative.
  private long left;

  /// @param bytesPerTick the limit of bytes in one tick, or 0 if there is no limit
  SendBudget(long bytesPerTick, int maxStreams) {
    this.maxStreams = maxStreams;
    this.bytesPerTick = bytesPerTick;
    left = bytesPerTick;
  }

  static SendBudget of(HostConfig config, MemoryBudget memory) {
    long millis = Math.max(1, config.tick().toMillis());
    return new SendBudget(
        Math.ceilDiv(config.snapshotBytesPerSecond() * millis, 1000),
        Math.clamp(memory.guaranteedBytes(MemoryUse.LOG) / STREAM_BYTES, 2, MAX_STREAMS));
  }

  /// Whether another stream to `member` may begin. If so, call [#endStream] at its end.
  boolean beginStream(long member) {
    boolean free = streams.getOrDefault(member, 0) < maxStreams;
    if (free) {
      streams.merge(member, 1, Integer::sum);
    }
    return free;
  }

  void endStream(long member) {
    streams.computeIfPresent(member, (_, count) -> count == 1 ? null : count - 1);
  }

  void tick() {
    left = Math.min(bytesPerTick, left + bytesPerTick);
  }

  /// Whether a part may be sent now. The part may be larger than the remaining budget.
  boolean open() {
    return bytesPerTick == 0 || left > 0;
  }

  void spend(long bytes) {
    left -= bytesPerTick == 0 ? 0 : bytes;
  }
}
