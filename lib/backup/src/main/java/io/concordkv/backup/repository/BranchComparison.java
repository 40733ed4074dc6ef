package io.concordkv.backup.repository;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import java.util.Comparator;

/// Decides whether two branches contradict each other.
///
/// One cluster also writes several branches: those of two leaders, and backups that overlap in
/// time. Their ids equal those of a clone, so only their content tells them from a fork.
final class BranchComparison {
  private static final long SKEW_MILLIS = ClockDoubts.SKEW_MILLIS;

  /// Each compared shard costs two data objects.
  private static final int COMPARED_SHARDS = 4;

  private BranchComparison() {}

  /// For two branches of one backup.
  static boolean divergeWithin(BackupBranch main, BackupBranch other) {
    int shared = main.sharedWith(other);
    if (shared == other.size()
        && BackupBranch.timeOf(main.index(shared)) + SKEW_MILLIS > other.savedMillis()) {
      // The usual case: an older receipt of the same writer.
      return false;
    }
    return lacksWrites(main, other)
        || lacksWrites(other, main)
        || haveDifferentRecords(main, other, main.index(shared - 1).cut());
  }

  /// For branches of two backups, in their common time.
  static boolean divergeBetween(BackupBranch earlier, BackupBranch later) {
    long overlapMillis = earlier.savedMillis() - later.fromMillis();
    if (overlapMillis <= 0) {
      return false;
    }
    boolean timed = timesCount(earlier, later);
    if (!haveSameHistory(earlier, later)) {
      return timed && overlapMillis > SKEW_MILLIS;
    }
    return (timed && (lacksWrites(earlier, later) || lacksWrites(later, earlier)))
        || haveDifferentRecords(earlier, later, later.index(0).cut())
        || haveDifferentHashes(earlier, later);
  }

  /// Whether `later` does not continue the history of `earlier`, at any distance in time. That is a
  /// fork unless an adoption lies between them.
  static boolean breaksWith(BackupBranch earlier, BackupBranch later) {
    if (!earlier.ids().isKnown()
        || earlier.ids().founding() != later.ids().founding()
        // A schedule that ran without a writer lease may have started a new backup after a loss of
        // writes.
        || !(earlier.isSingle() || later.isSingle())) {
      return false;
    }
    // Positions are comparable only within one history of `default`, too.
    return (lacksRecord(earlier, later) && lacksRecord(later, earlier))
        || (earlier.ids().equals(later.ids())
            && (haveDifferentHashes(earlier, later)
                || (timesCount(earlier, later) && lacksWrites(later, earlier))));
  }

  /// Whether the schedule of `later` has replaced the writer of `earlier`, after its last position.
  static boolean takesOver(BackupBranch later, BackupBranch earlier) {
    return !timesCount(earlier, later)
        && haveSameHistory(earlier, later)
        && !BackupOrder.isAhead(earlier.last().cut(), later.index(0).cut());
  }

  /// Whether a cluster has recorded `branch` without knowing `other`.
  private static boolean lacksRecord(BackupBranch branch, BackupBranch other) {
    return branch.records.filter(records -> records.lack(other.backup)).isPresent();
  }

  /// A wrong clock looks like a fork. So times do not count if the writers have excluded each
  /// other.
  private static boolean timesCount(BackupBranch one, BackupBranch other) {
    return !isFenced(one) || !isFenced(other) || one.repositoryId != other.repositoryId;
  }

  /// Whether they were saved by different clusters into different repositories.
  static boolean haveOtherOwners(BackupBranch one, BackupBranch other) {
    return one.repositoryId != 0
        && other.repositoryId != 0
        && one.repositoryId != other.repositoryId
        && !haveSameHistory(one, other);
  }

  /// Whether its writer has made sure that no other copy of the cluster writes the repository.
  private static boolean isFenced(BackupBranch branch) {
    return branch.repositoryId != 0 && (!branch.adopts || !branch.isSingle());
  }

  static boolean haveSameHistory(BackupBranch one, BackupBranch other) {
    var ids = one.ids();
    var others = other.ids();
    return one.cluster == other.cluster
        && (!ids.isKnown()
            || !others.isKnown()
            || (ids.founding() == others.founding() && ids.lineage() == others.lineage()));
  }

  /// Whether `branch` claims all writes up to a time, and lacks some that `witness` had by then.
  private static boolean lacksWrites(BackupBranch branch, BackupBranch witness) {
    if (!branch.ids().isKnown()) {
      // The releases without ids have no receipts.
      return false;
    }
    long millis = Math.min(branch.savedMillis(), witness.endMillis() + SKEW_MILLIS);
    var reached = witness.reachedAt(millis - SKEW_MILLIS);
    var complete = branch.completeAt(millis);
    boolean hasAllShards =
        branch.last().skipped().isEmpty()
            && branch.coverage().covers(millis)
            && witness.savedMillis() > branch.fromMillis() + SKEW_MILLIS;
    return reached.byShard().keySet().stream()
        .anyMatch(shard ->
            branch.last().cut().of(shard) == ShardPositions.ABSENT
                ? hasAllShards && witness.last().cut().of(shard) != ShardPositions.DROPPED
                : complete.of(shard) != ShardPositions.ABSENT
                    && complete.of(shard) < reached.of(shard));
  }

  /// Compares the last common position of the shards with most records after `start`. Records have
  /// the time of their proposal, so two histories differ at each position after their fork.
  private static boolean haveDifferentRecords(
      BackupBranch one, BackupBranch other, ShardPositions start) {
    record Probe(long shard, long position) {}
    return one.last().cut().byShard().keySet().stream()
        .map(shard ->
            new Probe(shard, Math.min(one.last().cut().of(shard), other.last().cut().of(shard))))
        .filter(
            each -> each.position > start.of(each.shard) && each.position != ShardPositions.DROPPED)
        .sorted(Comparator.comparingLong(each -> start.of(each.shard) - each.position))
        .limit(COMPARED_SHARDS)
        .anyMatch(each ->
            one.record(each.shard, each.position)
                .flatMap(own ->
                    other.record(each.shard, each.position).filter(rival -> differ(own, rival)))
                .isPresent());
  }

  /// A single backup has no records, but the hashes of its bases.
  private static boolean haveDifferentHashes(BackupBranch earlier, BackupBranch later) {
    return later
        .hashes(0)
        .limit(COMPARED_SHARDS)
        .anyMatch(own ->
            earlier
                .hash(own.shard(), own.position())
                .filter(rival ->
                    rival.revision() == own.revision()
                        && rival.compactRevision() == own.compactRevision()
                        && rival.keys() != own.keys())
                .isPresent());
  }

  /// The needs do not count, since each copy job surveys them itself.
  private static boolean differ(JournalItem.Change one, JournalItem.Change other) {
    return one.millis() != other.millis() || !one.command().equals(other.command());
  }
}
