package io.concordkv.backup.journal;

import io.concordkv.base.wiring.Completion;
import java.util.List;

/// Stores copies of shards for one job. After a failed call, the job begins again with [#open].
///
/// Appends to different shards may overlap with each other, and with one other call.
public interface JournalDestination {
  /// Ends earlier jobs, and returns the last committed cut. The job continues after it: the
  /// destination may have discarded later items.
  void open(Completion<ShardPositions> reply);

  /// Announces a catalog, before any item of its new shards. A missing shard stays until its drop
  /// is in a committed cut.
  void catalog(ClusterCatalog catalog, Completion<Boolean> reply);

  /// Adds the next items of a shard. A drop may be that of a shard that no catalog had.
  void append(long shard, List<JournalItem> items, Completion<Boolean> reply);

  /// Makes a cut of completely appended items durable. Cuts only grow.
  void commit(ShardPositions cut, Completion<Boolean> reply);

  /// Also stores the latest time of the appended items of each shard, for [#newestMillis].
  default void commit(ShardPositions cut, ShardPositions newestMillis, Completion<Boolean> reply) {
    commit(cut, reply);
  }

  /// The times that were stored with the cut of [#open], as far as they are known.
  default ShardPositions newestMillis() {
    return ShardPositions.NONE;
  }
}
