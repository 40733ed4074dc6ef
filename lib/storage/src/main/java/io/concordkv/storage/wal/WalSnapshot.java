package io.concordkv.storage.wal;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A read-only snapshot of a log. It locks, writes and repairs nothing, so the owner of the log may
/// write and trim it at the same time.
///
/// The snapshot ends at the end of the log or at the first damage. Its records can be read
/// repeatedly. For one thread only.
public final class WalSnapshot implements AutoCloseable {
  /// The maximum number of attempts while the owner changes files.
  private static final int TRIES = 100;

  /// Small, because all segments are open at once.
  private static final int WINDOW_BYTES = 64 << 10;

  private final List<OpenSegment> openSegments = new ArrayList<>();

  /// The state of the log's end.
  private WalTail tail = WalTail.CLEAN;

  /// The damage at which the scan has stopped, or null.
  private @Nullable CorruptionError damage;

  /// The segment in which the scan has ended.
  private String file = "";

  /// The position after the last intact group.
  private long end;

  /// The offset of that position in `file`.
  private long offset;

  private WalSnapshot() {}

  /// An open segment, readable even after its file was renamed or deleted.
  private record OpenSegment(String path, SegmentReader reader) {}

  /// Takes a snapshot of all segments in `directory`.
  public static WalSnapshot take(FileSystem files, String directory) {
    for (int tried = 1; ; tried++) {
      // Read first: the segments up to the acknowledged position already have their names.
      var acked = AckMarker.read(files, directory);
      var snapshot = new WalSnapshot();
      boolean usable = false;
      try {
        var names = new TreeMap<Long, String>();
        for (var name : files.list(directory)) {
          if (name.endsWith(WalFormat.SEGMENT_SUFFIX)) {
            names.put(WalRecovery.first(directory, name), name);
          }
        }
        snapshot.open(files, directory, names);
        snapshot.scan(acked, names.isEmpty());
        usable =
            snapshot.damage == null
                || snapshot.openSegments.stream().allMatch(entry -> files.exists(entry.path));
      } catch (FileException e) {
        if (e.kind() != FileException.Kind.NOT_FOUND) {
          throw e;
        }
      } finally {
        if (!usable) {
          snapshot.close();
        }
      }
      if (usable) {
        return snapshot;
      }
      if (tried == TRIES) {
        throw new FileException(FileException.Kind.NOT_FOUND, "keep up with", directory, null);
      }
    }
  }

  /// Takes a snapshot of one segment.
  public static WalSnapshot ofSegment(FileSystem files, String directory, String name) {
    var snapshot = new WalSnapshot();
    var names = new TreeMap<Long, String>();
    names.put(WalRecovery.first(directory, name), name);
    try {
      snapshot.open(files, directory, names);
      snapshot.scan(Long.MIN_VALUE, false);
    } catch (RuntimeException | Error failure) {
      snapshot.close();
      throw failure;
    }
    return snapshot;
  }

  /// Passes on all records, in order.
  public void read(Consumer<WalRecord> consumer) {
    for (int i = 0; i < openSegments.size(); i++) {
      var entry = openSegments.get(i);
      long at = entry.reader.header().first();
      long before =
          i + 1 < openSegments.size() ? openSegments.get(i + 1).reader.header().first() : end;
      while (at < before) {
        var group = entry.reader.group(at, before);
        if (group == null) {
          throw new CorruptionError(
              entry.path,
              entry.reader.header().offset(at),
              "it changed while it was read; the node may have trimmed it, so look again");
        }
        group.replay((record, _) -> consumer.accept(record));
        at = group.end();
      }
    }
  }

  /// The state of the end of the log. While the owner writes, [WalTail#TORN] may be a group that is
  /// being written.
  public WalTail tail() {
    return tail;
  }

  /// The damage at which the snapshot ends; null if there is none.
  public @Nullable CorruptionError damage() {
    return damage;
  }

  /// The file in which the snapshot ends; empty if there is none.
  public String file() {
    return file;
  }

  /// The offset in [#file()] at which the snapshot ends.
  public long offset() {
    return offset;
  }

  /// The number of segments.
  public int segments() {
    return openSegments.size();
  }

  private void open(FileSystem files, String directory, Map<Long, String> names) {
    for (var name : names.values()) {
      var path = directory + "/" + name;
      try {
        var reader = SegmentReader.open(files, path, WINDOW_BYTES);
        if (reader == null) {
          throw new CorruptionError(
              path, 0, "the segment's header is damaged" + CorruptionError.ADVICE);
        }
        openSegments.add(new OpenSegment(path, reader));
      } catch (CorruptionError header) {
        damage = header;
        file = path;
        return;
      }
    }
  }

  private void scan(@Nullable Long acked, boolean none) {
    if (none && acked != null && acked > 0) {
      damage = new CorruptionError("there are no segments although records were acknowledged");
    }
    int chain = 0;
    long sequence = 0;
    for (int i = 0; i < openSegments.size(); i++) {
      var entry = openSegments.get(i);
      var header = entry.reader.header();
      if (i == 0) {
        end = header.first();
        chain = header.chain();
      } else if (header.first() != end
          || header.chain() != chain
          || header.sequence() != sequence + 1) {
        keep(i);
        damage =
            new CorruptionError(
                entry.path, 0, "it does not follow the segment before it" + CorruptionError.ADVICE);
        return;
      }
      boolean last = i == openSegments.size() - 1;
      long before = last ? Long.MAX_VALUE : openSegments.get(i + 1).reader.header().first();
      chain = walk(entry, before, chain);
      sequence = end > header.first() ? header.sequence() : header.sequence() - 1;
      if (!last && end != before) {
        damage = WalRecovery.damaged(entry.path, header, end, "there is a later segment behind it");
        keep(i + 1);
        return;
      }
      if (last && damage == null) {
        judge(entry, acked, chain);
      }
    }
  }

  /// Reads to the end of a segment.
  ///
  /// @return the checksum of its last group
  private int walk(OpenSegment entry, long before, int chain) {
    int last = chain;
    end = Math.max(end, entry.reader.header().first());
    for (var group = entry.reader.group(end, before);
        group != null && group.chain() == last;
        group = entry.reader.group(end, before)) {
      end = group.end();
      last = group.crc();
    }
    file = entry.path;
    offset = entry.reader.header().offset(end);
    return last;
  }

  /// Classifies the end of the log. The owner may complete a torn group meanwhile, so the check is
  /// repeated as long as the end moves.
  private void judge(OpenSegment entry, @Nullable Long acked, int chainBefore) {
    int chain = chainBefore;
    for (int tried = 0; tried < TRIES; tried++) {
      damage = null;
      try {
        tail = WalRecovery.judge(entry.path, entry.reader, end, acked);
      } catch (CorruptionError found) {
        damage = found;
      }
      if (tail == WalTail.CLEAN && damage == null) {
        return;
      }
      long judged = end;
      entry.reader.forget();
      chain = walk(entry, Long.MAX_VALUE, chain);
      if (end == judged) {
        return;
      }
    }
  }

  /// Closes and drops all segments but the first `count`.
  private void keep(int count) {
    while (openSegments.size() > count) {
      openSegments.removeLast().reader.close();
    }
  }

  @Override
  public void close() {
    keep(0);
  }
}
