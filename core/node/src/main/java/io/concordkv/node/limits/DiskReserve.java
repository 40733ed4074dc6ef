package io.concordkv.node.limits;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.node.api.MemberCondition;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Keeps a part of the disk free, because a failed write ends the node. The reserve has room for
/// the writes under way, the next segments of the log, and compactions. So deletions still work.
///
/// It follows from the stored data and not from the size of the disk: a small store runs on a large
/// disk that is almost full.
final class DiskReserve extends GrowthLimit {
  private static final int SEGMENTS = 3;

  /// The limit for the input of the compactions of one flush interval.
  private static final long MAX_COMPACTION_BYTES = 1 << 30;

  private static final Duration SAMPLE_PERIOD = Duration.ofSeconds(1);
  private static final Duration IDLE_SAMPLE_PERIOD = Duration.ofSeconds(3);

  /// A keyspace with less room counts as full.
  private static final long LEAST_ROOM_BYTES = 4096;

  private static final long SAMPLE_BYTES = 4 << 20;

  /// A write takes space in the log and in a table.
  private static final int COPIES = 2;

  private final Env env;
  private final long logBytes;
  private final LongSupplier unflushedBytes;

  /// The size of the files that compactions may write again.
  private long rewritableBytes;

  /// The free space at the last sample, and the writes since its begin.
  private long sampledBytes;

  /// The estimated bytes written since the last sample of the free space.
  private long writtenBytes;

  /// The time of that sample.
  private long sampledNanos;

  /// Whether a worker is taking a sample.
  private boolean sampling;

  /// Blocks.
  ///
  /// @param unflushedBytes the writes in memtables, and those that are not yet applied
  DiskReserve(Env env, long segmentBytes, LongSupplier unflushedBytes) {
    this.env = env;
    this.unflushedBytes = unflushedBytes;
    logBytes = SEGMENTS * segmentBytes;
    sampledBytes = env.files().usableSpace();
    sampledNanos = env.clock().nanos();
  }

  /// Adds the difference of one shard: the size of its files that a compaction may write again.
  void add(long bytes) {
    rewritableBytes += bytes;
    if (bytes != 0) {
      sample();
    }
  }

  /// A flush has put `bytes` on the disk that the last sample may have seen as unflushed.
  void flushed(long bytes) {
    writtenBytes += bytes;
  }

  void written(long bytes) {
    writtenBytes += COPIES * bytes;
    if (writtenBytes >= Math.min(SAMPLE_BYTES, logBytes / SEGMENTS)) {
      sample();
    }
  }

  /// Looks at the disk now and then, since other programs fill it, too. Returns whether it did.
  boolean sweep() {
    var period = writtenBytes > 0 || isTight() ? SAMPLE_PERIOD : IDLE_SAMPLE_PERIOD;
    boolean due = env.clock().nanos() - sampledNanos >= period.toNanos();
    if (due) {
      sample();
    }
    return due;
  }

  private void sample() {
    if (sampling) {
      return;
    }
    sampling = true;
    sampledNanos = env.clock().nanos();
    long seen = writtenBytes;
    env.workers()
        .run(
            Lane.READ,
            env.files()::usableSpace,
            env.loop(),
            free -> {
              sampling = false;
              sampledBytes = free;
              writtenBytes -= seen;
            });
  }

  /// Whether large keyspaces have little or no room.
  boolean isTight() {
    return roomBytes(Long.MAX_VALUE) < SAMPLE_BYTES + marginBytes();
  }

  /// The condition of a keyspace that has `heldBytes`. The disk is nearly full once its room is
  /// less than the reserve.
  @Nullable MemberCondition condition(long heldBytes) {
    if (roomBytes(heldBytes) < LEAST_ROOM_BYTES) {
      return new MemberCondition(MemberCondition.Kind.DISK_FULL, describe(heldBytes));
    }
    return roomBytes(Long.MAX_VALUE) < standingBytes()
        ? new MemberCondition(MemberCondition.Kind.DISK_LOW, describe(Long.MAX_VALUE))
        : null;
  }

  private String describe(long heldBytes) {
    return "the disk of the member has %d bytes free, and it keeps %d for its log and for compactions%s"
        .formatted(
            freeBytes(),
            reserveBytes(heldBytes),
            sampledBytes == 0 ? ". A disk without free inodes also counts as full" : "");
  }

  private long freeBytes() {
    return Math.max(0, sampledBytes - writtenBytes);
  }

  private long standingBytes() {
    return logBytes + Math.min(rewritableBytes, MAX_COMPACTION_BYTES);
  }

  /// The reserve for a keyspace. One that holds less than 1/16 of the standing reserve counts as
  /// small, and may use half of it.
  long reserveBytes(long heldBytes) {
    long standing = standingBytes();
    long all = standing + COPIES * unflushedBytes.getAsLong();
    return heldBytes < standing / 16 ? all / 2 : all;
  }

  @Override
  long roomBytes(long heldBytes) {
    return freeBytes() - reserveBytes(heldBytes);
  }

  @Override
  long marginBytes() {
    return standingBytes() / 8;
  }

  @Override
  ConcordException refusal(long heldBytes) {
    return new ConcordException(
        ErrorCode.NO_SPACE,
        "%s: %s. Delete keys and compact, drop a keyspace, or enlarge the disk"
            .formatted(ErrorCode.NO_SPACE.message(), describe(heldBytes)));
  }
}
