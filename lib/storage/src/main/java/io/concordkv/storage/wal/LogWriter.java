package io.concordkv.storage.wal;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.base.env.StoredFile;
import io.concordkv.storage.wal.WalFormat.SegmentHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Appends groups to the newest segment. Used while the log is opened, then by the tasks of the
/// log's lane, one at a time, and by the loop between them.
///
/// 1. Each group is written behind the previous one, in the same segment or at the start of the
///    next.
/// 2. A segment begins only when all earlier groups are synced. Its name is durable before a group
///    is written to it.
/// 3. The marker never names a position that is not synced.
final class LogWriter {
  /// The size of a segment without a prepared file: small, so that it is allocated quickly.
  static final long SMALL_SEGMENT_BYTES = 4 << 20;

  private static final long LEAST_SEGMENT_BYTES = 8 << 10;

  private static final String UNPREPARED = WalFormat.SPARE_PREFIX + "-none";

  private final FileSystem files;
  private final String directory;
  private final WalOptions options;
  private final RandomGenerator epochs;
  private final AckMarker marker;

  /// The newest segment, or null before the first write.
  private @Nullable StoredFile file;

  /// The header of that segment.
  private SegmentHeader header = new SegmentHeader(0, 0, 0, 0);

  /// The size up to which that segment may be filled.
  private long capacity;

  /// The number of records in that segment.
  private long records;

  /// The sequence number of the next segment.
  private long nextSequence;

  /// The checksum of the last group, which the next one names.
  private int chain;

  /// The position after the last written group.
  private long end;

  /// The position up to which the log is durable; at most `end`.
  private long synced;

  /// Whether the end of the log was lost before this start, and no write has followed.
  private boolean lost;

  /// The segments that the current write has begun, and whether the spare is one of them.
  private final List<OpenSegment> opened = new ArrayList<>(0);

  /// Whether the current write has used the prepared segment.
  private boolean spareUsed;

  /// The last group of the current segment, and the last one at the previous check.
  private @Nullable GroupStart latest;

  /// The group that the last check for overwritten files has read, or null.
  private @Nullable GroupStart checked;

  /// The first bytes of a group, which include its checksum.
  private record GroupStart(long offset, long bytes) {}

  /// @param end the log is durable below this position
  /// @param opened the new segments, oldest first
  /// @param usedSpare whether the spare became a segment
  /// @param almostFull whether the next segment should be prepared
  /// @param room the free bytes of the newest segment
  record Written(
      long end, List<OpenSegment> opened, boolean usedSpare, boolean almostFull, long room) {}

  LogWriter(
      FileSystem files,
      String directory,
      WalOptions options,
      RandomGenerator epochs,
      WalRecovery recovered) {
    this.files = files;
    this.directory = directory;
    this.options = options;
    this.epochs = epochs;
    marker = recovered.marker();
    nextSequence = recovered.nextSequence();
    chain = recovered.chain();
    end = recovered.end();
    synced = end;
    lost = recovered.tail() == WalTail.LOST;
  }

  /// Begins a new segment after recovery. This cuts off any remains behind the end: no group is
  /// written behind a torn one, and a later recovery does not look there.
  ///
  /// After a loss the marker stays above the end. So the next opening still reports the loss if the
  /// host dies before its first write.
  OpenSegment begin() {
    if (lost) {
      marker.write(Math.max(marker.position(), end + 1));
      marker.sync();
    } else if (!marker.known() || end == 0) {
      // The process that created the marker may have ended before its sync.
      marker.write(end);
      marker.sync();
    }
    return rotateUnprepared(0);
  }

  /// Writes `groups` in order and returns when they and the marker are written and the groups are
  /// durable. With `rotate` it then begins the next segment, unless the current one is empty.
  ///
  /// Throws if the disk has no space for the next segment. The same call can then be repeated; it
  /// continues with the first group that is not written yet.
  Written write(List<GroupBuffer> groups, @Nullable SpareSegment spare, boolean rotate) {
    for (var group : groups) {
      if (group.end() <= end) {
        continue;
      }
      if (!fits(group)) {
        sync();
        rotate(spare, group.size());
      }
      append(group);
    }
    sync();
    marker.write(end);
    if (lost) {
      marker.sync();
      lost = false;
    }
    if (rotate && header.first() != end) {
      rotate(spare, 0);
    }
    var written =
        new Written(end, List.copyOf(opened), spareUsed, isAlmostFull(), capacity - offsetOfEnd());
    opened.clear();
    spareUsed = false;
    return written;
  }

  /// Writes `groups` without a sync. Returns false if one needs the next segment or disk space;
  /// [#write] then continues with that one.
  boolean writeUnsynced(List<GroupBuffer> groups) {
    try {
      for (var group : groups) {
        if (group.end() > end) {
          if (!fits(group)) {
            return false;
          }
          append(group);
        }
      }
      return true;
    } catch (FileException failed) {
      if (failed.kind() != FileException.Kind.NO_SPACE) {
        throw failed;
      }
      return false;
    }
  }

  private void append(GroupBuffer group) {
    var at = header.offset(group.first());
    var sealed = group.seal(header.epoch(), synced, chain);
    var start = new GroupStart(at, sealed.getLong(sealed.position()));
    current().write(at, sealed);
    latest = start;
    chain = group.crc();
    end = group.end();
    records += group.records();
  }

  /// The current segment, if another program has overwritten its latest groups.
  Optional<String> overwrittenSegment() {
    boolean intact = isStored(checked) && isStored(latest);
    checked = latest;
    return intact ? Optional.empty() : Optional.of(current().path());
  }

  private boolean isStored(@Nullable GroupStart group) {
    if (group == null) {
      return true;
    }
    var found = ByteBuffer.allocate(Long.BYTES);
    try {
      current().read(group.offset(), found);
    } catch (FileException _) {
      // The first read needs a file descriptor, which may be lacking.
      return true;
    }
    return found.getLong(0) == group.bytes();
  }

  private long offsetOfEnd() {
    return header.offset(end);
  }

  private boolean fits(GroupBuffer group) {
    return header.offset(group.end()) <= capacity
        && (records == 0 || records + group.records() <= options.segmentRecords());
  }

  private boolean isAlmostFull() {
    return offsetOfEnd() > capacity / 2 || records > options.segmentRecords() / 2;
  }

  private void sync() {
    if (synced != end) {
      current().sync();
      synced = end;
    }
  }

  /// Begins the next segment with space for a group of `bytes`. Uses the spare if it is still
  /// unused.
  private void rotate(@Nullable SpareSegment spare, long bytes) {
    if (spare == null || spareUsed) {
      opened.add(rotateUnprepared(bytes));
    } else {
      opened.add(rotate(spare, spare.capacity(), bytes));
      spareUsed = true;
    }
  }

  /// Begins a segment in a new file. On an almost full disk it tries smaller and smaller sizes.
  private OpenSegment rotateUnprepared(long bytes) {
    long size = Math.min(SMALL_SEGMENT_BYTES, options.segmentBytes());
    while (true) {
      try {
        return rotate(null, size, bytes);
      } catch (FileException failed) {
        if (failed.kind() != FileException.Kind.NO_SPACE || size <= LEAST_SEGMENT_BYTES) {
          throw failed;
        }
        size = Math.max(LEAST_SEGMENT_BYTES, size / 8);
      }
    }
  }

  private OpenSegment rotate(@Nullable SpareSegment spare, long prepared, long bytes) {
    var from = spare == null ? directory + "/" + UNPREPARED : spare.path();
    long room = Math.max(prepared, WalFormat.SEGMENT_HEADER_BYTES + bytes);
    var next = new SegmentHeader(sequence(), end, epochs.nextLong(), chain);
    prepare(from, next, spare == null || room > prepared ? room : 0);
    if (file != null) {
      file.close();
    }
    var path = WalFormat.segmentPath(directory, end);
    files.rename(from, path);
    files.syncDirectory(directory);
    file = files.open(path, Mode.WRITE);
    capacity = room;
    header = next;
    nextSequence = next.sequence() + 1;
    records = 0;
    latest = null;
    checked = null;
    return new OpenSegment(path, end, capacity);
  }

  /// Writes the header `first` to the file `path` and extends the file to `bytes`.
  private void prepare(String path, SegmentHeader first, long bytes) {
    try (var next = files.open(path, Mode.WRITE)) {
      if (bytes > 0) {
        next.preallocate(bytes);
      }
      next.write(0, buffer(first.encode()));
      next.sync();
    } catch (FileException failed) {
      if (failed.kind() == FileException.Kind.NO_SPACE
          && path.endsWith(UNPREPARED)
          && files.exists(path)) {
        files.delete(path);
      }
      throw failed;
    }
  }

  /// The number of the next segment. An empty segment is replaced by the next one, which takes its
  /// name and number.
  private long sequence() {
    return file != null && header.first() == end ? header.sequence() : nextSequence;
  }

  private static ByteBuffer buffer(Bytes bytes) {
    return ByteBuffer.wrap(bytes.sharedArray(), bytes.sharedOffset(), bytes.length());
  }

  private StoredFile current() {
    if (file == null) {
      throw new IllegalStateException("the log has no segment yet: call begin() first");
    }
    return file;
  }

  void close() {
    if (file != null) {
      file.close();
    }
    marker.close();
  }
}
