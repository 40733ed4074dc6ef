package io.concordkv.backup.repository;

import io.concordkv.backup.journal.ShardPositions;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/// Finds the signs of a wrong wall clock in the times of backups. Internal.
public final class ClockDoubts {
  /// The clocks of two machines may differ by this much.
  public static final long SKEW_MILLIS = 5000;

  /// A record has the time of its proposal, which may precede its commit by a request timeout.
  static final long RECORD_SKEW_MILLIS = 30_000;

  private ClockDoubts() {}

  public static boolean isFuture(long millis, long nowMillis) {
    return millis - SKEW_MILLIS > nowMillis;
  }

  /// Describes a backup that ends in the future, or is empty if it does not.
  public static Optional<String> ofEnd(String backup, long endMillis, long nowMillis) {
    return isFuture(endMillis, nowMillis)
        ? Optional.of(
            "the backup %s has times in the future, up to %s: a clock is or was wrong"
                .formatted(backup, Instant.ofEpochMilli(endMillis)))
        : Optional.empty();
  }

  /// Describes why a state may not be that of its requested time, beside its
  /// [gaps][RestorePoint#gap()].
  public static Optional<String> of(RestorePoint point, long nowMillis) {
    var history = point.history();
    if (history.askedMillis == RestorePoint.LATEST) {
      return Optional.empty();
    } else if (!history.rival.isEmpty()) {
      return Optional.of(
          "the backups %s and %s disagree about this time, because a clock was wrong. Choose one with --backup"
              .formatted(point.backup(), history.rival));
    }
    // The changes of a future index were made at any time since its predecessor.
    var next = history.indexTimes.higher(history.askedMillis);
    return next == null || history.reached.millis() == history.askedMillis
        ? Optional.empty()
        : ofEnd(point.backup(), next, nowMillis)
            .map(text ->
                text
                    + ". Its times are reliable up to "
                    + Instant.ofEpochMilli(history.reached.millis()));
  }

  /// A backup that contradicts the state `cut` at the requested time, or empty if there is none.
  ///
  /// @param branches in the [order][BackupOrder] of their backups
  static String rival(List<BackupBranch> branches, BackupHistory history, ShardPositions cut) {
    long millis = history.askedMillis;
    int own = branches.stream().map(each -> each.backup).toList().indexOf(history.id);
    if (own < 0 || millis == RestorePoint.LATEST) {
      return "";
    }
    var chosen = branches.get(own);
    long unchangedMillis = unchangedMillis(history, cut);
    for (int i = 0; i < branches.size(); i++) {
      var other = branches.get(i);
      Supplier<Boolean> contradicts =
          i < own
              ? () -> hasEarlierState(other, chosen, millis)
              : () ->
                  isFuture(unchangedMillis, other.fromMillis())
                      && !hasGap(other, millis)
                      && isBeyond(
                          other, Math.min(millis, unchangedMillis) - SKEW_MILLIS, chosen, cut);
      if (!other.backup.equals(history.id) && BackupForks.ifReadable(contradicts, false)) {
        return other.backup;
      }
    }
    return isBackdated(branches, own, millis) ? branches.get(own - 1).backup : "";
  }

  /// Whether a backup claims a time before all its predecessors, and the clock later jumps to their
  /// times.
  private static boolean isBackdated(List<BackupBranch> branches, int own, long millis) {
    var chosen = branches.get(own);
    long firstMillis = branches.getFirst().fromMillis();
    long nextMillis = own + 1 < branches.size() ? branches.get(own + 1).fromMillis() : 0;
    return own > 0
        && branches.subList(0, own).stream().allMatch(each -> isFuture(each.fromMillis(), millis))
        && (hasGap(chosen, firstMillis)
            || (nextMillis >= firstMillis && isFuture(nextMillis, chosen.endMillis())));
  }

  /// Whether the clock of `earlier` has jumped over `millis` and over the first state of a later
  /// backup, whose changes it lacks.
  static boolean hasJumpedOver(BackupBranch earlier, BackupIndex later, long millis) {
    return earlier.ids().isKnown()
        && earlier.ids().equals(later.evidence().source().ids())
        && BackupOrder.isAhead(later.cut(), earlier.last().cut())
        && earlier.indexMillisAt(millis) < later.millis();
  }

  /// Whether `earlier` had not yet reached the first state of `later` at a time after that state.
  private static boolean hasEarlierState(BackupBranch earlier, BackupBranch later, long millis) {
    return earlier.fromMillis() <= millis
        && millis <= earlier.savedMillis()
        && isFuture(millis, later.fromMillis())
        && !hasGap(earlier, millis)
        // Without an index in the common period, its clock has only jumped over it.
        && earlier.indexMillisAt(millis) > later.fromMillis()
        && isBeyond(later, 0, earlier, earlier.completeAt(millis));
  }

  /// The time up to which a backup claims that the state `cut` has not changed.
  private static long unchangedMillis(BackupHistory history, ShardPositions cut) {
    var changes =
        history.parts.stream()
            .map(BackupHistory.Part::data)
            .filter(data -> !cut.contains(data.last()))
            .mapToLong(BackupIndex.Data::firstMillis);
    var gaps =
        history.newest.gaps().stream()
            .filter(gap -> gap.toMillis() > history.askedMillis)
            .mapToLong(BackupIndex.Gap::fromMillis);
    return LongStream.concat(changes, gaps).reduce(history.savedMillis, Math::min);
  }

  private static boolean hasGap(BackupBranch branch, long millis) {
    return branch.last().gaps().stream().anyMatch(gap -> gap.contains(millis));
  }

  /// Whether `later` has changes that a cut of `earlier` lacks, at a time or in its first state.
  private static boolean isBeyond(
      BackupBranch later, long millis, BackupBranch earlier, ShardPositions cut) {
    return !BranchComparison.haveSameHistory(earlier, later)
        || BackupOrder.isAhead(later.index(0).cut(), cut)
        || BackupOrder.isAhead(later.reachedAt(millis), cut);
  }
}
