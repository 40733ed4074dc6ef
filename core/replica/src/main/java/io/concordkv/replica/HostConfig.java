package io.concordkv.replica;

import io.concordkv.storage.wal.WalOptions;
import java.time.Duration;
import java.util.function.LongUnaryOperator;

/// The settings that the groups of a loop share.
///
/// @param node the id of this node: the address of its frames
/// @param directory the directory of the log
/// @param tick duration of a Raft tick
/// @param silentTicks ticks without a frame after which quiesced groups consider a node dead
/// @param snapshotBytesPerSecond limit for all outgoing snapshots together, or 0 if there is no
///   limit
/// @param durableIndex returns the index up to which the state of a group is durable, before the
///   group starts, or 0 if that is unknown. It may block
public record HostConfig(
    long node,
    String directory,
    Duration tick,
    int silentTicks,
    WalOptions wal,
    long snapshotBytesPerSecond,
    LongUnaryOperator durableIndex) {

  public HostConfig withDurableIndex(LongUnaryOperator durableIndex) {
    return new HostConfig(
        node, directory, tick, silentTicks, wal, snapshotBytesPerSecond, durableIndex);
  }
}
