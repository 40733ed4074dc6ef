package io.concordkv.embedded.backup;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.log.ArchivedSegment;
import io.concordkv.embedded.log.CommitHistory;
import io.concordkv.embedded.log.CommitRecord;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.budget.ResizableEngine;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// Replays segments of the log into an engine, from its last commit up to the target of the
/// restore.
final class LogReplay {

  private final Engine engine;
  private final RestoredCodecs codecs;
  private final long nowMillis;
  private final RestoreTarget target;
  private final long store;
  private final SegmentOverlap overlap;

  /// Whether the target is reached.
  private boolean ended;

  /// The time of the last replayed commit, or that of the backup, in milliseconds.
  private long time;

  /// Null unless the target is a time.
  private @Nullable RestoreTimeCheck timeCheck;

  /// The history of the commits in the engine.
  private CommitHistory history;

  /// @param store the id of the store that owns the log
  /// @param history that of the commits in the engine
  LogReplay(
      Engine engine,
      RestoredCodecs codecs,
      RestoreTarget target,
      long store,
      CommitHistory history,
      long nowMillis) {
    this.nowMillis = nowMillis;
    this.store = store;
    this.history = history;
    overlap = new SegmentOverlap(store);
    this.engine = engine;
    this.codecs = codecs;
    this.target = target;
  }

  /// Throws if the backup is newer than the target. Only its content shows that, since a backup may
  /// include commits made while it ran.
  void begin(String backup, Instant time) {
    this.time = time.toEpochMilli();
    if (target instanceof RestoreTarget.Commit(var number)) {
      if (number < engine.mark()) {
        throw refused(
            "the backup %s contains all commits up to %d, not only up to %d: restore an older one"
                .formatted(backup, engine.mark(), number));
      }
      ended = number == engine.mark();
    } else if (target instanceof RestoreTarget.Time(var instant) && instant.isBefore(time)) {
      throw refused(
          "the backup %s was made at %s, which is after %s: restore an older one"
              .formatted(backup, time, instant));
    } else if (target instanceof RestoreTarget.Time(var instant)) {
      timeCheck = new RestoreTimeCheck(instant.toEpochMilli(), nowMillis, engine.mark(), this.time);
    }
  }

  /// Replays a segment, without the commits that the engine has. Blocks.
  ///
  /// @param source the history of the segments in `directory`
  /// @param writtenMillis a time at which the segment existed, or 0 if it is unknown
  void add(
      FileSystemDirectory directory,
      ArchivedSegment segment,
      CommitHistory source,
      long writtenMillis) {
    if (timeCheck != null && !history.upTo(engine.mark()).divergesFrom(source)) {
      timeCheck.add(directory, segment, store, source, writtenMillis);
    }
    if (ended || segment.lastCommit() <= engine.mark()) {
      return;
    }
    if (history.upTo(engine.mark()).divergesFrom(source)) {
      throw refused(
          "the backup and the log in %s are from different copies of the store: restore the backup alone, or use that log with a backup from before the copy was made"
              .formatted(directory.describe()));
    }
    history = source;
    overlap.add(directory, segment);
    try (var reader = new ArchivedSegment.Reader(directory, segment, store)) {
      for (var group = reader.next(); group != null && !ended; group = reader.next()) {
        add(directory, group);
      }
    }
  }

  private void add(FileSystemDirectory directory, CommitRecord.Group group) {
    if (group.lastCommit() <= engine.mark()) {
      return;
    }
    if (target instanceof RestoreTarget.Time(var instant)
        && group.time() > instant.toEpochMilli()) {
      ended = true;
      return;
    }
    if (group.firstCommit() > engine.mark() + 1) {
      throw new CorruptionError(
          ("the commits %d to %d are missing in %s: restore up to commit %d, or start from a"
                  + " backup that contains them")
              .formatted(
                  engine.mark() + 1, group.firstCommit() - 1, directory.describe(), engine.mark()));
    }
    time = group.time();
    group.read(batch -> {
      if (batch.mark() <= engine.mark() || ended) {
        return;
      }
      if (ResizableEngine.needsSync(engine)) {
        engine.sync();
      }
      codecs.beforeReplay(engine, batch);
      engine.write(batch);
      ended = target instanceof RestoreTarget.Commit(var number) && batch.mark() == number;
    });
  }

  /// The content of the restored store.
  RestoreResult restored(String name) {
    return new RestoreResult(name, engine.mark(), Instant.ofEpochMilli(time), !ended);
  }

  /// Throws if the log ended before the target, or if its time is doubtful.
  void end() {
    if (timeCheck != null) {
      timeCheck.end(engine.mark());
    }
    if (target instanceof RestoreTarget.Commit(var number) && engine.mark() < number) {
      throw refused(
          "the last available commit is %d: commit %d is in none of the given backups and archives"
              .formatted(engine.mark(), number));
    }
  }

  private static ConcordException refused(String reason) {
    return new ConcordException(ErrorCode.BAD_SETTING, reason);
  }
}
