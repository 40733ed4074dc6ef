package io.concordkv.backup.copy;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The progress of a copy job in one shard.
final class ShardProgress {
  /// The group of all shards that may have transactions with other keyspaces.
  static final long TRANSACTIONAL = -1;

  /// The group of the survey for a drop. No catalog tells any more whether the shard had
  /// transactions at its end, or which new shards replace it. So it covers both kinds.
  static final long OF_DROP = -2;

  final long id;

  /// The shards that its surveys cover: [#TRANSACTIONAL], or those of the keyspace with this id.
  long group = TRANSACTIONAL;

  /// Empty if no catalog of this job had the shard.
  String keyspace = "";

  /// The position of the last item in the destination.
  long position;

  /// The highest position that the source has reported.
  long wanted;

  /// Whether the destination lacks a complete base of this shard.
  boolean needsBase;

  /// The latest time of its items in the destination; not positive: unknown.
  long newestMillis;

  /// Whether it waits for a [ContinuityCheck].
  boolean unchecked;

  /// Whether it is queued, is being read, or waits for a survey.
  boolean busy;

  /// Items that wait for a survey.
  List<JournalItem> unsurveyed = List.of();

  /// Whether a running survey includes this shard, so that no second one starts for it.
  boolean inSurvey;

  ShardProgress(long id, long position) {
    this.id = id;
    this.position = position;
    wanted = Math.max(0, position);
    needsBase = position == ShardPositions.ABSENT;
  }

  boolean isDropped() {
    return wanted == ShardPositions.DROPPED;
  }

  /// Whether the last catalog has it.
  boolean isListed() {
    return !isDropped() && !keyspace.isEmpty();
  }

  long surveyGroup() {
    return isDropped() ? OF_DROP : group;
  }

  void want(long reported) {
    wanted = Math.max(wanted, reported);
  }

  ConcordException rolledBack() {
    return new ConcordException(
        ErrorCode.BACKUP_DAMAGED,
        "the shard %d of the keyspace %s is older than its copy, or has other changes: the cluster runs on an earlier state of its disks"
            .formatted(id, keyspace));
  }

  /// An error that names this shard.
  ConcordException failure(ErrorCode code, @Nullable String why) {
    return new ConcordException(
        code, "the shard %d of the keyspace %s: %s".formatted(id, keyspace, why));
  }
}
