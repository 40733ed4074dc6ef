package io.concordkv.embedded.store;

import io.concordkv.embedded.lock.LockConfig;
import io.concordkv.storage.wal.WalOptions;
import java.time.Duration;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// How a [Store] works: the checked options of the user, as far as the loop needs them.
///
/// @param engine the name of the engine
/// @param settings of the engine, by name
/// @param sync when commits are synced
/// @param logBytes the engine is flushed when the log has this many bytes that it lacks
/// @param segmentBytes the size of a log segment
/// @param batchBytes the largest batch, with [CommitRecord#MAX_CHANGE_OVERHEAD_BYTES] for each
///   change
/// @param recentKeys the number of written keys that are remembered to find conflicts
/// @param segmentAge the age at which a log segment is closed, full or not
/// @param archiveLagBytes how much of the log the archive may lack before writes wait
/// @param memoryBytes the limit of the [SharedMemory], or [SharedMemory#NO_LIMIT]
public record StoreConfig(
    String engine,
    SortedMap<String, String> settings,
    SyncPolicy sync,
    long logBytes,
    long segmentBytes,
    int batchBytes,
    int recentKeys,
    LockConfig locks,
    Duration segmentAge,
    long archiveLagBytes,
    long memoryBytes) {
  private static final long MAX_BUFFERED_BYTES = 32 << 20;

  /// When commits are synced.
  ///
  /// @param eachCommit whether each commit has a sync of its own
  /// @param interval commits are acknowledged at once and synced this long after the first of them;
  ///   null if commits are acknowledged after their sync
  /// @param writesFirst with an interval: whether commits are written to the log's file before they
  ///   are acknowledged
  public record SyncPolicy(boolean eachCommit, @Nullable Duration interval, boolean writesFirst) {
    /// Whether acknowledged commits may exist only in the process.
    boolean buffers() {
      return interval != null && !writesFirst;
    }
  }

  /// The options of the log.
  ///
  /// @param groupBytes the size at which a group of commits is closed; the last batch can exceed it
  WalOptions log(int groupBytes) {
    return new WalOptions(
        segmentBytes, Long.MAX_VALUE, 2 * groupBytes + batchBytes, MAX_BUFFERED_BYTES + batchBytes);
  }
}
