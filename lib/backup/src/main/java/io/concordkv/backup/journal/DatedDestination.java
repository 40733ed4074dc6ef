package io.concordkv.backup.journal;

import io.concordkv.base.wiring.Completion;

/// A destination that records which times it can restore. Its job reads the positions of all shards
/// linearizably, once for each commit. All times are those of the job's wall clock.
public interface DatedDestination extends JournalDestination {
  /// The last announced catalog was still the present one at this time.
  void catalogSeen(long millis);

  /// The next records of a shard have the needs of a survey, so no cut from `sinceMillis` until now
  /// may have them.
  void surveyed(long shard, long sinceMillis);

  /// Records that the committed cut has each write that was acknowledged before `millis`. It fails
  /// unless the target still has the cut.
  ///
  /// @param reply gets false if the destination needs a later time, as soon as possible
  void confirm(long millis, Completion<Boolean> reply);
}
