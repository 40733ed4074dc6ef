package io.concordkv.embedded.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.embedded.lock.PendingCommit;
import io.concordkv.embedded.log.CommitHistory;
import io.concordkv.embedded.log.CommitPositions;
import io.concordkv.embedded.log.LogArchive;
import io.concordkv.embedded.log.LogArchiver;
import io.concordkv.embedded.log.SegmentRotation;
import io.concordkv.storage.wal.Wal;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Decides how much of the log is kept. It closes segments by size and age, has them archived, and
/// trims the log up to the oldest position that the engine or the archive still needs.
///
/// Owned by the store's loop.
public final class LogRetention {
  private static final Duration RETRY = Duration.ofMillis(10);

  private final Env env;
  private final Wal wal;
  private final CommitPositions positions;
  private final SegmentRotation age;
  private final DiskSpace space;
  private final Runnable onTrimmable;
  private final @Nullable LogArchiver archiver;

  /// The size at which a segment is closed for the archive: half of the permitted lag. The archive
  /// copies only closed segments, and can catch up while the next one fills.
  private final long maxSegmentBytes;

  /// Whether a full segment is being closed.
  private boolean rotating;

  /// The end of the log at the last append.
  private long endPosition;

  /// The position up to which the log was last trimmed.
  private long trimmedPosition;

  /// The bytes of commits that are not appended yet.
  private long pendingBytes;

  /// The bytes appended since the opening, before compression.
  private long rawBytes;

  /// The bytes appended since the opening, after compression.
  private long appended;

  private boolean stopped;

  /// Blocks to read the state of the archive.
  ///
  /// @param space the free space on the disk of the log
  /// @param archive receives the log before it is trimmed
  /// @param onTrimmable runs when more of the log can be trimmed
  LogRetention(
      Env env,
      Wal wal,
      DiskSpace space,
      CommitPositions positions,
      StoreConfig config,
      @Nullable LogArchive archive,
      Runnable onTrimmable) {
    this.env = env;
    this.wal = wal;
    this.space = space;
    endPosition = wal.end();
    this.positions = positions;
    this.onTrimmable = onTrimmable;
    age = new SegmentRotation(env, wal, config.segmentAge(), onTrimmable);
    positions.start(wal.start());
    maxSegmentBytes = config.archiveLagBytes() / 2;
    archiver =
        archive == null
            ? null
            : new LogArchiver(
                env, wal, archive, archive.lastCommit(), config.archiveLagBytes(), onTrimmable);
  }

  /// Starts a write session of the store, and the archiving. Throws if the archive refuses it.
  /// Blocks.
  void start(long store, long lastCommit) {
    var history = CommitHistory.beginTerm(env, store, lastCommit);
    if (archiver != null) {
      archiver.start(history, lastCommit);
      env.loop().post(archiver::archiveNext);
    }
  }

  /// Counts bytes of commits that will be appended.
  void adding(int bytes) {
    space.written(bytes);
    pendingBytes += bytes;
  }

  /// The commits up to `sequence` were appended and end at `position`.
  ///
  /// @param bytes their size before compression
  void appended(long sequence, long position, int bytes) {
    positions.add(sequence, position);
    pendingBytes -= bytes;
    rawBytes += bytes;
    appended += position - endPosition;
    endPosition = position;
    age.appended();
    if (archiver != null && !rotating) {
      rotateFull();
    }
  }

  private void rotateFull() {
    rotating = !stopped && wal.end() - wal.newest() >= maxSegmentBytes;
    if (!rotating) {
      return;
    }
    if (wal.outOfSpace() || !wal.canRotate()) {
      var _ = env.loop().after(RETRY, this::rotateFull);
    } else {
      wal.rotate(() -> {
        onTrimmable.run();
        rotateFull();
      });
    }
  }

  /// The engine no longer needs the log for the commits up to `sequence`.
  void trim(long sequence) {
    positions.advance(sequence, wal.durable());
    long to = positions.trimPosition();
    if (archiver != null) {
      archiver.archiveNext();
      to = Math.min(to, archiver.archivedPosition());
    }
    if (to > trimmedPosition && !stopped) {
      trimmedPosition = to;
      wal.trim(to);
    }
  }

  /// Whether trimmed segments still have to be deleted.
  boolean isTrimming() {
    return wal.isTrimming();
  }

  /// The bytes of the log that the engine lacks.
  long bytes() {
    return wal.end() + pendingBytes - positions.trimPosition();
  }

  /// The bytes of the log that the engine lacks, estimated before compression.
  long uncompressedBytes() {
    long packed = bytes() - pendingBytes;
    return pendingBytes
        + (rawBytes <= appended ? packed : (long) ((double) packed * rawBytes / appended));
  }

  /// The bytes of the log that the engine lacks, or 0 if the log has no space.
  long savableBytes() {
    return wal.outOfSpace() ? 0 : bytes();
  }

  /// Whether writes have to wait for the log or its archive. A store that closes does not wait for
  /// the archive: it still writes all accepted commits, whatever the lag.
  boolean isStalled() {
    return wal.overloaded() || space.isTight() || (isBehind() && !stopped && !isFull());
  }

  private boolean isBehind() {
    return archiver != null
        && archiver.exceedsLag(pendingBytes)
        && archiver.state().failure().isEmpty();
  }

  /// Whether the disk accepts only writes that free space.
  boolean isFull() {
    return space.isFull() || wal.outOfSpace();
  }

  /// The reason to reject `commit` now; null if there is none.
  @Nullable ConcordException rejection(PendingCommit commit) {
    if (isFull() && !(commit.onlyDeletes() && wal.fits(commit.logBytes()))) {
      space.checkUnlessFull();
      return space.fullError();
    }
    if (archiver == null || !archiver.exceedsLag(pendingBytes) || isBehind()) {
      return null;
    }
    var state = archiver.state();
    return new ConcordException(
        ErrorCode.NO_SPACE,
        "the archive lacks %d bytes of the log, the limit set by archive-lag-bytes: %s. Writes fail until the archive can be written"
            .formatted(state.lagBytes(), state.failure().orElseThrow()));
  }

  /// The state of the archive; empty if there is none.
  public Optional<LogArchiver.State> state() {
    return Optional.ofNullable(archiver).map(LogArchiver::state);
  }

  /// Archives everything appended so far. Then runs `then`, with the reason if that fails.
  public void archiveAll(Consumer<Optional<String>> then) {
    if (archiver == null || stopped || wal.outOfSpace()) {
      then.accept(
          Optional.of(archiver == null ? "the store has no archive" : "the log cannot be written"));
    } else if (wal.canRotate()) {
      wal.rotate(() -> archiver.awaitPosition(wal.newest(), then));
    } else {
      var _ = env.loop().after(RETRY, () -> archiveAll(then));
    }
  }

  /// The store is about to close.
  void stop() {
    stopped = true;
    age.stop();
    space.close();
    if (archiver != null) {
      archiver.stop();
    }
  }

  /// Closes the files. No work is in progress.
  void release() {
    if (archiver != null) {
      archiver.release();
    }
  }
}
