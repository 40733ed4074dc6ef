package io.concordkv.embedded.backup;

import static io.concordkv.embedded.log.CommitClock.SKEW_MILLIS;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.log.ArchivedSegment;
import io.concordkv.embedded.log.CommitHistory;
import io.concordkv.embedded.log.CommitRecord;
import java.time.Instant;

/// Checks that a time selects one state of a store, although its clock may have been wrong.
///
/// A restore ends before the first commit with a later timestamp. Evidence against that timestamp
/// may come much later, so the check reads the whole log from the backup's last commit on.
final class RestoreTimeCheck {
  private final long targetMillis;
  private final long nowMillis;
  private final long backupCommit;

  /// The last commit that was examined.
  private long lastCommit;

  /// Its time, or 0 before the first one.
  private long lastMillis;

  /// The sum of all steps so far.
  private long offsetMillis;

  /// The first commit that the restore leaves out, or 0 until one is found.
  private long excludedCommit;

  /// The recorded time of [#excludedCommit].
  private long excludedMillis;

  /// The timestamp of the last restored commit, or else of the backup.
  private long includedMillis;

  /// The latest timestamp of a restored commit.
  private long highestMillis;

  /// Whether the last restored commit is dated by a clock that may still be behind.
  private boolean endsBehind;

  /// The last commit that is dated or archived at or before the target.
  private long lastEarlyCommit;

  /// The sum of the recorded steps, and the last commit up to the target if they are undone.
  private long steppedMillis;

  /// The last commit up to the target time, if the steps of the clock are subtracted.
  private long steadyCommit;

  /// Whether the log records a step of the clock.
  private boolean hasSteps;

  /// The first reason why the time may select several states, or empty.
  private String doubt = "";

  RestoreTimeCheck(long targetMillis, long nowMillis, long backupCommit, long backupMillis) {
    this.targetMillis = targetMillis;
    this.nowMillis = nowMillis;
    this.backupCommit = backupCommit;
    includedMillis = backupMillis;
    steadyCommit = backupCommit;
    lastCommit = backupCommit - 1;
  }

  /// Reads the next segment. Blocks.
  ///
  /// @param writtenMillis a time at which the segment existed, or 0 if it is unknown
  void add(
      FileSystemDirectory directory,
      ArchivedSegment segment,
      long store,
      CommitHistory history,
      long writtenMillis) {
    if (segment.lastCommit() > lastCommit) {
      try (var reader = new ArchivedSegment.Reader(directory, segment, store)) {
        for (var group = reader.next(); group != null; group = reader.next()) {
          if (group.lastCommit() > lastCommit && group.time() != 0) {
            add(group, history);
          }
        }
      } catch (CorruptionError _) {
        // A restore may end before the damage. Otherwise the replay reports it.
      }
    }
    // A file time before the last restored commit says more about the file than about the log.
    if (excludedCommit != 0
        && segment.lastCommit() >= excludedCommit
        && writtenMillis >= includedMillis - SKEW_MILLIS
        && writtenMillis < excludedMillis - SKEW_MILLIS) {
      doubtExcluded("but was archived by " + Instant.ofEpochMilli(writtenMillis));
      if (writtenMillis <= targetMillis) {
        lastEarlyCommit = Math.max(lastEarlyCommit, segment.lastCommit());
      }
    }
  }

  private void add(CommitRecord.Group group, CommitHistory history) {
    long commit = group.firstCommit();
    long millis = group.time();
    long step = commit > backupCommit ? group.readStepMillis() : 0;
    hasSteps |= step != 0;
    steppedMillis += step;
    steadyCommit = millis - steppedMillis <= targetMillis ? group.lastCommit() : steadyCommit;
    if (doubt.isEmpty()
        && (crossesTarget(millis, -step) || (lastMillis != 0 && crossesTarget(lastMillis, step)))) {
      doubt =
          "the clock jumped by %+d s before commit %d".formatted(Math.round(step / 1000.0), commit);
    }
    // A step while the store was closed shows only in the timestamps.
    offsetMillis += step != 0 ? step : Math.min(0, millis - lastMillis);
    if (commit <= backupCommit && millis > targetMillis + SKEW_MILLIS) {
      doubt =
          "the backup contains commit %d, dated %s".formatted(commit, Instant.ofEpochMilli(millis));
    } else if (excludedCommit == 0 && millis <= targetMillis) {
      includedMillis = millis;
      highestMillis = Math.max(highestMillis, millis);
      endsBehind = offsetMillis < -SKEW_MILLIS && millis < highestMillis - SKEW_MILLIS;
    } else if (excludedCommit == 0) {
      excludedCommit = commit;
      excludedMillis = millis;
    } else if (millis < excludedMillis - SKEW_MILLIS) {
      doubtExcluded(
          "but commit %d has the earlier time %s".formatted(commit, Instant.ofEpochMilli(millis)));
    } else if (millis == excludedMillis
        && history.terms().stream().anyMatch(term -> term.firstCommit() == commit)) {
      // A log that was stored without clock steps repeats its latest time until the clock reaches
      // it.
      doubtExcluded("and so is commit %d, after a restart".formatted(commit));
    }
    lastCommit = group.lastCommit();
    lastMillis = millis;
    lastEarlyCommit = millis <= targetMillis ? lastCommit : lastEarlyCommit;
  }

  private boolean crossesTarget(long millis, long shiftMillis) {
    return (millis <= targetMillis) != (millis + shiftMillis <= targetMillis);
  }

  private void doubtExcluded(String evidence) {
    if (doubt.isEmpty()) {
      doubt =
          "commit %d is dated %s, %s"
              .formatted(excludedCommit, Instant.ofEpochMilli(excludedMillis), evidence);
    }
  }

  /// Throws if the state after `restoredCommit` may not be that of the target time.
  void end(long restoredCommit) {
    if (excludedMillis > nowMillis + SKEW_MILLIS
        && includedMillis <= nowMillis
        && includedMillis < targetMillis) {
      doubt =
          "commit %d has the future time %s"
              .formatted(excludedCommit, Instant.ofEpochMilli(excludedMillis));
    } else if (doubt.isEmpty() && endsBehind) {
      doubt =
          "the clock went back from %s before commit %d"
              .formatted(Instant.ofEpochMilli(highestMillis), restoredCommit);
    }
    if (!doubt.isEmpty()) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "the time %s is doubtful, since a clock is or was wrong: %s. Restore up to a commit instead: the timestamps suggest commit %d%s%s"
              .formatted(
                  Instant.ofEpochMilli(targetMillis),
                  doubt,
                  restoredCommit,
                  lastEarlyCommit > restoredCommit ? " or " + lastEarlyCommit : "",
                  !hasSteps
                      ? ""
                      : ". Without the recorded jumps since the backup, it is commit "
                          + steadyCommit));
    }
  }
}
