package io.concordkv.storage.wal;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.storage.wal.SegmentReader.Group;
import io.concordkv.storage.wal.WalFormat.SegmentHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// The result of reading the directory of a log at opening.
///
/// The log ends at the first position without a complete group. There are two exceptions, which a
/// power cut cannot cause:
///
/// 1. A later sync covered that position: another segment follows, or a later group says so.
/// 2. The marker says that the position was acknowledged.
///
/// Then the position is damaged, and the log continues at the next complete group.
///
/// @param segments the segments with groups, oldest first
/// @param end the position behind the last complete group
/// @param chain the checksum of the last group
record WalRecovery(
    AckMarker marker,
    WalTail tail,
    List<OpenSegment> segments,
    long nextSequence,
    long end,
    int chain) {
  private static final int COPY_BYTES = 1 << 20;

  static WalRecovery run(
      FileSystem files,
      String directory,
      ObjLongConsumer<WalRecord> replay,
      Consumer<WalDamage> damaged) {
    files.createDirectories(directory);
    var firsts = new ArrayList<Long>();
    for (var name : files.list(directory)) {
      if (name.startsWith(WalFormat.SPARE_PREFIX) && !StartMarker.isMarker(name)) {
        files.delete(directory + "/" + name);
      } else if (name.endsWith(WalFormat.SEGMENT_SUFFIX)) {
        firsts.add(first(directory, name));
      }
    }
    var marker = AckMarker.open(files, directory);
    try {
      return recover(files, directory, marker, firsts, replay, damaged);
    } catch (Error | RuntimeException e) {
      marker.close();
      throw e;
    }
  }

  private static WalRecovery recover(
      FileSystem files,
      String directory,
      AckMarker marker,
      List<Long> firsts,
      ObjLongConsumer<WalRecord> replay,
      Consumer<WalDamage> damaged) {
    files.syncDirectory(directory);
    if (firsts.isEmpty()) {
      if (marker.position() > 0) {
        throw new CorruptionError(
            "the log in "
                + directory
                + " has no segments although records were acknowledged"
                + CorruptionError.ADVICE);
      }
      return new WalRecovery(marker, WalTail.CLEAN, new ArrayList<>(), 1, 0, 0);
    }
    var acked = marker.known() ? marker.position() : null;
    var reading = new Reading(files, directory, acked, true, replay, damaged);
    var tail = reading.run(firsts);
    var chain = reading.chain;
    return new WalRecovery(
        marker, tail, reading.segments, reading.sequence + 1, chain.end(), chain.checksum());
  }

  /// Reads the log as a [recovery][#run] does, but changes no file.
  static WalTail look(
      FileSystem files,
      String directory,
      ObjLongConsumer<WalRecord> replay,
      Consumer<WalDamage> damaged) {
    var firsts = firsts(files, directory);
    var acked = AckMarker.read(files, directory);
    if (firsts.isEmpty()) {
      // Every log that was opened once has a marker.
      return acked != null && acked == 0 ? WalTail.CLEAN : WalTail.LOST;
    }
    return new Reading(files, directory, acked, false, replay, damaged).run(firsts);
  }

  /// The first positions of the segments in `directory`, oldest first.
  static List<Long> firsts(FileSystem files, String directory) {
    return files.list(directory).stream()
        .filter(name -> name.endsWith(WalFormat.SEGMENT_SUFFIX))
        .map(name -> first(directory, name))
        .toList();
  }

  /// Classifies the end of the log: the last segment has no complete group at position `end`.
  /// Throws if the log is damaged there.
  ///
  /// @param acked the acknowledged position; null if it is unknown
  static WalTail judge(String path, SegmentReader reader, long end, @Nullable Long acked) {
    if (endsAsMarked(reader, end, acked)) {
      return WalTail.CLEAN;
    }
    if (behind(reader, end, acked) != null) {
      throw damaged(path, reader.header(), end, "there are whole groups behind it");
    }
    // The marker is durable before the first segment exists, so no crash leaves it unreadable.
    if (acked == null || acked > end) {
      return WalTail.LOST;
    }
    boolean torn = reader.begins(end) || reader.find(end, WalRecovery::any) != null;
    return torn ? WalTail.TORN : WalTail.CLEAN;
  }

  /// The first complete group behind `end` if the bytes between them were synced once, or null.
  private static @Nullable Group behind(SegmentReader reader, long end, @Nullable Long acked) {
    if (endsAsMarked(reader, end, acked)) {
      return null;
    }
    boolean acknowledged = acked != null && acked > end;
    boolean synced = reader.find(end, group -> acknowledged || group.durable() > end) != null;
    return synced ? reader.find(end, WalRecovery::any) : null;
  }

  private static boolean endsAsMarked(SegmentReader reader, long end, @Nullable Long acked) {
    return acked != null && acked == end && reader.isBlank(end);
  }

  private static boolean any(Group group) {
    return group.durable() >= 0;
  }

  static CorruptionError damaged(String path, SegmentHeader header, long end, String why) {
    return new CorruptionError(
        path,
        header.offset(end),
        "a group of records is damaged and " + why + CorruptionError.ADVICE);
  }

  static long first(String directory, String name) {
    var digits = name.substring(0, name.length() - WalFormat.SEGMENT_SUFFIX.length());
    try {
      return Long.parseLong(digits);
    } catch (NumberFormatException _) {
      throw new CorruptionError(directory + "/" + name, 0, "a segment is named by its position");
    }
  }

  /// Reads the segments in order.
  private static final class Reading {
    private final FileSystem files;
    private final String directory;
    private final @Nullable Long acked;

    /// Whether files may be changed.
    private final boolean repairs;

    private final ObjLongConsumer<WalRecord> replay;
    private final Consumer<WalDamage> damaged;
    private final List<OpenSegment> segments = new ArrayList<>();
    private final GroupChain chain = new GroupChain();

    /// The sequence number of the previous segment.
    private long sequence;

    /// Whether [#sequence] comes from a readable header, and is not only counted.
    private boolean numbered;

    private Reading(
        FileSystem files,
        String directory,
        @Nullable Long acked,
        boolean repairs,
        ObjLongConsumer<WalRecord> replay,
        Consumer<WalDamage> damaged) {
      this.files = files;
      this.directory = directory;
      this.acked = acked;
      this.repairs = repairs;
      this.replay = replay;
      this.damaged = damaged;
    }

    private WalTail run(List<Long> firsts) {
      requireStart(firsts.getFirst());
      chain.jump(firsts.getFirst());
      for (int i = 0; i < firsts.size() - 1; i++) {
        readSynced(firsts.get(i), firsts.get(i + 1));
      }
      return readLast(firsts.getLast());
    }

    /// The owner cannot tell which records a deleted oldest segment had, so the log does not open.
    private void requireStart(long first) {
      long start = StartMarker.read(files, directory).orElse(first);
      if (start < first) {
        var path = WalFormat.segmentPath(directory, start);
        var damage = new WalDamage(path, 0, start, first, "this segment of the log is missing");
        if (repairs) {
          throw damage.error();
        }
        damaged.accept(damage);
      }
    }

    /// Reads a segment that is not the last. All of it was synced before the next one began at
    /// `next`.
    private void readSynced(long first, long next) {
      var path = WalFormat.segmentPath(directory, first);
      try (var reader = open(path, first)) {
        if (reader == null) {
          report(path, 0, next, "its header and all that followed it cannot be read");
          return;
        }
        chain.read(reader, next, replay);
        while (chain.end() != next) {
          var group = reader.find(chain.end(), behind -> behind.end() <= next);
          long to = group == null ? next : group.position();
          var why = "a group of records is damaged and there is a later segment behind it";
          report(path, reader.header().offset(chain.end()), to, why);
          chain.read(reader, next, replay);
        }
        segments.add(new OpenSegment(path, first, reader.size()));
      }
    }

    private WalTail readLast(long first) {
      var path = WalFormat.segmentPath(directory, first);
      try (var reader = open(path, first)) {
        if (reader == null) {
          return quarantine(path, first);
        }
        chain.read(reader, Long.MAX_VALUE, replay);
        for (var group = behind(reader, chain.end(), acked);
            group != null;
            group = behind(reader, chain.end(), acked)) {
          var why = "a group of records is damaged and there are whole groups behind it";
          report(path, reader.header().offset(chain.end()), group.position(), why);
          chain.read(reader, Long.MAX_VALUE, replay);
        }
        var tail = judge(path, reader, chain.end(), acked);
        if (repairs) {
          keep(path, reader.header());
        }
        if (chain.end() > first) {
          segments.add(new OpenSegment(path, first, reader.size()));
        } else {
          sequence--;
        }
        return tail;
      }
    }

    /// Opens a segment and checks its link to the previous one. Null if it has no complete group.
    private @Nullable SegmentReader open(String path, long first) {
      var reader = openWhole(path, first);
      if (reader == null) {
        reader = SegmentReader.salvage(files, path, first);
        // The damaged header held the link to the previous segment, so nothing can be compared.
        if (reader != null) {
          chain.jump(first);
        }
        numbered = false;
        sequence++;
        return reader;
      }
      var header = reader.header();
      boolean next =
          (numbered && chain.known())
              ? header.sequence() == sequence + 1
              : header.sequence() > sequence;
      if (!next || !chain.follows(header.chain())) {
        reader.close();
        throw new CorruptionError(
            path, 0, "it does not follow the segment before it" + CorruptionError.ADVICE);
      }
      numbered = true;
      chain.expect(header.chain());
      sequence = header.sequence();
      return reader;
    }

    private @Nullable SegmentReader openWhole(String path, long first) {
      var reader = SegmentReader.open(files, path, SegmentReader.WINDOW_BYTES);
      if (reader != null && reader.header().first() != first) {
        reader.close();
        return null;
      }
      return reader;
    }

    private void report(String path, long offset, long to, String why) {
      damaged.accept(new WalDamage(path, offset, chain.end(), to, why));
      chain.jump(to);
    }

    /// Renames a last segment that has neither a complete header nor a complete group. The next
    /// segment takes its name; the old file is kept for manual inspection.
    private WalTail quarantine(String path, long first) {
      if (repairs) {
        files.rename(path, directory + "/" + WalFormat.DAMAGED_PREFIX + first);
        files.syncDirectory(directory);
      }
      sequence--;
      return acked != null && acked <= first ? WalTail.TORN : WalTail.LOST;
    }

    /// Rewrites and syncs the bytes that may be in the page cache only. After a failed sync the
    /// kernel marks pages as clean although they never reached the disk, and a restarted node would
    /// rely on them.
    private void keep(String path, SegmentHeader header) {
      try (var file = files.open(path, Mode.WRITE)) {
        long at = Math.max(header.first(), acked == null ? 0 : acked);
        while (at < chain.end()) {
          var bytes = ByteBuffer.allocate((int) Math.min(COPY_BYTES, chain.end() - at));
          int length = file.read(header.offset(at), bytes);
          file.write(header.offset(at), bytes.flip());
          at += length;
        }
        file.sync();
      }
    }
  }
}
