package io.concordkv.cli.backup;

import io.concordkv.backup.repository.BackupOrder;
import io.concordkv.backup.repository.ClockDoubts;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import java.util.Optional;
import java.util.stream.Stream;

/// Tells whether a restore to a time has each write that was acknowledged before it.
final class TimeGaps {

  private TimeGaps() {}

  /// The reason why writes may be missing, with the restorable times around them.
  ///
  /// @param point the state that the repository has for `millis`
  /// @param keyspace the name of one keyspace, or empty for all
  static Optional<String> find(
      Repository repository, RestorePoint point, String keyspace, long millis) {
    var gap = keyspace.isEmpty() ? point.gap() : point.gap(keyspace);
    // A gap names no shard if a clock was wrong, or if it concerns many shards.
    var misdated =
        gap.filter(each -> each.shards().isEmpty() && each.toMillis() != RestorePoint.LATEST);
    if (point.savedMillis() < millis) {
      if (ClockDoubts.isFuture(millis, System.currentTimeMillis())) {
        return Optional.of(
            "the time "
                + BackupTimes.shown(millis)
                + " is in the future. Without --time, the newest state is restored");
      }
      gap =
          Stream.concat(
                  repository.gaps().stream().filter(each -> each.contains(millis)), gap.stream())
              .findFirst();
    }
    if (gap.filter(
            each ->
                each.shards().isEmpty()
                    && each.toMillis() != RestorePoint.LATEST
                    && ClockDoubts.isFuture(each.toMillis(), System.currentTimeMillis()))
        .isPresent()) {
      return Optional.of(
          "the times after %s in the backup %s are unreliable, because a clock was ahead%s. Without --time, the newest state is restored"
              .formatted(
                  BackupTimes.shown(gap.orElseThrow().fromMillis()),
                  point.backup(),
                  nextStart(repository, millis)));
    } else if (misdated.isPresent()) {
      return misdated.map(each ->
          "changes from %s to %s are missing or misdated, as after a step of a clock. The state by their timestamps may lack earlier writes or have later ones"
              .formatted(BackupTimes.shown(each.fromMillis()), BackupTimes.shown(each.toMillis())));
    }
    return gap.map(each ->
            each.toMillis() == RestorePoint.LATEST
                ? "changes after %s are missing. If the schedule still runs, `concord backup status --wait=1m` waits for them"
                    .formatted(BackupTimes.shown(each.fromMillis()))
                : "changes from %s to %s are missing. These two times are the nearest that can be restored"
                    .formatted(
                        BackupTimes.shown(each.fromMillis()), BackupTimes.shown(each.toMillis())))
        .or(() -> ClockDoubts.of(point, System.currentTimeMillis()));
  }

  /// Names the first backup that starts between `millis` and the current time, or is empty if none
  /// does.
  private static String nextStart(Repository repository, long millis) {
    return BackupOrder.of(repository)
        .startAfter(millis)
        .filter(start -> !ClockDoubts.isFuture(start, System.currentTimeMillis()))
        .map(start -> ". The next backup starts at " + BackupTimes.shown(start))
        .orElse("");
  }
}
