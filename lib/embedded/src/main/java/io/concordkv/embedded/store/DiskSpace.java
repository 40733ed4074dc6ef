package io.concordkv.embedded.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Workers.Lane;
import java.time.Duration;
import java.util.function.LongSupplier;

/// Decides whether the disk has space for the writes of a store.
///
/// Every write needs space twice: in the log, and in the engine, which frees the log after a flush.
/// So the store stops accepting writes while there is still space to flush. Deletions are accepted
/// even then, and their flush frees space.
///
/// Other programs can fill the disk, too. Against that, the store keeps a *reserve*: a file without
/// content of its own. It is deleted when the disk is full during work in progress, or when the
/// store could not open without that space. Writes continue only after the reserve exists again.
///
/// Owned by the store's loop.
public final class DiskSpace {
  public static final String RESERVE = "reserve";

  private static final Duration RETRY = Duration.ofSeconds(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  /// How long writers wait for a flush to free the log.
  private static final Duration TIGHT_TIMEOUT = Duration.ofSeconds(5);

  private static final long MAX_RESERVE_BYTES = 1 << 20;

  /// Space for the small files that opening a store writes.
  private static final long MIN_RESERVE_BYTES = 64 << 10;

  private static final int MAX_RECLAIMS = 3;

  /// The free space is checked at least once per this many written bytes.
  private static final long CHECK_INTERVAL_BYTES = 16 << 20;

  private final Env env;
  private final long reserve;
  private final Runnable refresh;

  /// The space needed to flush the commits that only the log has.
  private LongSupplier flushBytes = () -> 0;

  /// Frees space of the store when the disk is full.
  private Reclaimer reclaimer = _ -> true;

  /// Whether the file with the reserve of disk space exists.
  private boolean reserved;

  /// Whether writes are refused for lack of space.
  private boolean full;

  /// Whether writes wait because a flush in progress may free enough space.
  private boolean tight;

  /// Whether a worker uses the reserve file: one at a time.
  private boolean checking;

  /// Whether the timer of the next check is set.
  private boolean waiting;

  /// Whether the store is closing, so that no further check is scheduled.
  private boolean closing;

  /// How often to ask the engine again to reclaim space. It is reset by each write, since a
  /// deletion can free more. Once is not enough: open views may still use the old data.
  private int reclaimsLeft = MAX_RECLAIMS;

  /// The bytes to write before the next check.
  private long bytesUntilCheck;

  /// When work last failed on a full disk.
  private long diskFullNanos;

  /// The start of the current wait for a flush to free space.
  private long tightSinceNanos;

  /// Frees disk space of a store.
  interface Reclaimer {
    /// Flushes the commits that only the log has. With `reclaim`, also starts to free the space of
    /// overwritten and deleted data. Returns whether everything is flushed.
    boolean run(boolean reclaim);
  }

  /// @param usable the free bytes on the disk
  /// @param reserved whether the reserve exists
  private record Usage(long usable, boolean reserved) {}

  /// @param segmentBytes the size of a log segment
  /// @param refresh publishes the current view, so that the space of older views can be freed
  DiskSpace(Env env, long segmentBytes, Runnable refresh) {
    this.env = env;
    this.refresh = refresh;
    reserve = reserve(segmentBytes);
    diskFullNanos = env.clock().nanos() - 2 * RETRY.toNanos();
  }

  /// Runs the first check.
  ///
  /// @param flushBytes the space needed to flush the commits that only the log has
  void begin(LongSupplier flushBytes, Reclaimer reclaimer) {
    this.flushBytes = flushBytes;
    this.reclaimer = reclaimer;
    check();
  }

  private static long reserve(long segmentBytes) {
    return MIN_RESERVE_BYTES + Math.min(MAX_RESERVE_BYTES, segmentBytes);
  }

  /// Deletes the reserve if the disk has less free space than its size. Returns whether that is the
  /// case. Blocks.
  static boolean freeReserve(FileSystem files, long segmentBytes) {
    boolean little = files.usableSpace() < reserve(segmentBytes);
    if (little && files.exists(RESERVE)) {
      files.delete(RESERVE);
    }
    return little;
  }

  /// Whether to accept only writes that free space.
  boolean isFull() {
    return full;
  }

  /// Whether writes wait because a flush in progress may free enough space.
  boolean isTight() {
    return tight;
  }

  /// The error for a write that is rejected on a full disk.
  ConcordException fullError() {
    return new ConcordException(
        ErrorCode.NO_SPACE,
        ("the disk of %s is full: writes fail until it has about %d KiB more free space. Reads"
                + " still work. Free disk space, or delete keys and call compact()")
            .formatted(env.files().describe(""), (flushBytes.getAsLong() + reserve) >> 10));
  }

  /// Counts bytes written to the log.
  void written(long bytes) {
    reclaimsLeft = MAX_RECLAIMS;
    bytesUntilCheck -= bytes;
    if (bytesUntilCheck <= 0) {
      check();
    }
  }

  /// A write is rejected for lack of space in the log: check whether the disk is full.
  void checkUnlessFull() {
    if (!full) {
      check();
    }
  }

  /// Work failed on a full disk. Runs `retry` when a retry can succeed.
  void diskFull(FileException noSpace, Runnable retry) {
    env.reached("embedded/no-room");
    full = true;
    diskFullNanos = env.clock().nanos();
    if (reserved && !checking) {
      reserved = false;
      deleteReserve(retry);
    } else {
      var _ = env.loop().after(RETRY, retry);
    }
    tight = false;
    checkAfter(RETRY);
  }

  /// Runs `retry` when a write of the log that failed on a full disk can succeed. While the store
  /// closes it does not wait for free space, which may never come.
  void logDiskFull(FileException noSpace, Runnable retry) {
    if (closing && !reserved) {
      throw noSpace;
    }
    diskFull(noSpace, retry);
  }

  /// The store is about to close.
  void close() {
    closing = true;
    tight = false;
  }

  private void deleteReserve(Runnable then) {
    checking = true;
    var files = env.files();
    env.workers()
        .run(
            Lane.READ,
            () -> {
              if (files.exists(RESERVE)) {
                files.delete(RESERVE);
              }
              return files;
            },
            env.loop(),
            _ -> {
              checking = false;
              then.run();
            });
  }

  private void checkAfter(Duration delay) {
    if (!waiting && !closing) {
      waiting = true;
      var _ =
          env.loop()
              .after(
                  delay,
                  () -> {
                    waiting = false;
                    check();
                  });
    }
  }

  private void check() {
    if (checking || closing) {
      return;
    }
    checking = true;
    long need = flushBytes.getAsLong();
    boolean quiet = env.clock().nanos() - diskFullNanos >= 2 * RETRY.toNanos();
    env.workers().run(Lane.READ, () -> check(need, quiet), env.loop(), look -> checked(look, need));
  }

  private Usage check(long need, boolean quiet) {
    var files = env.files();
    boolean there = files.exists(RESERVE) && files.size(RESERVE) == reserve;
    long usable = files.usableSpace();
    if (!there && quiet && usable >= need + reserve) {
      there = reserve(files);
      usable = files.usableSpace();
    }
    return new Usage(usable, there);
  }

  private boolean reserve(FileSystem files) {
    try (var file = files.open(RESERVE, FileSystem.Mode.WRITE)) {
      file.preallocate(reserve);
      return true;
    } catch (FileException failed) {
      if (failed.kind() != FileException.Kind.NO_SPACE) {
        throw failed;
      }
    }
    files.delete(RESERVE);
    return false;
  }

  private void checked(Usage look, long need) {
    checking = false;
    reserved = look.reserved;
    bytesUntilCheck = Math.clamp((look.usable - need) / 4, 0, CHECK_INTERVAL_BYTES);
    if (reserved && look.usable >= need) {
      if (full) {
        env.reached("embedded/room-again");
      }
      full = false;
      tight = false;
      return;
    }
    boolean saved = reclaimer.run(full && reclaimsLeft > 0);
    reclaimsLeft -= full && saved && reclaimsLeft > 0 ? 1 : 0;
    tightSinceNanos = tight ? tightSinceNanos : env.clock().nanos();
    boolean late = env.clock().nanos() - tightSinceNanos >= TIGHT_TIMEOUT.toNanos();
    full |= !reserved || saved || late;
    tight = !full && !closing;
    if (full) {
      refresh.run();
    }
    checkAfter(full ? RETRY : POLL_INTERVAL);
  }
}
