package io.concordkv.storage.wal;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.base.env.StoredFile;
import io.concordkv.storage.wal.WalFormat.SegmentHeader;
import java.nio.ByteBuffer;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Reads and checks the groups of one segment.
final class SegmentReader implements AutoCloseable {
  static final int WINDOW_BYTES = 1 << 20;

  private final StoredFile file;
  private final SegmentHeader header;

  /// The position behind the last byte of the file.
  private final long limit;

  /// The part of the file that is in memory. It grows to the largest group.
  private ByteBuffer window;

  /// The position of the window's first byte.
  private long windowStart;

  /// @param position the start of the group
  /// @param durable the log was synced below this position before the group was written
  /// @param chain the checksum of the previous group
  /// @param crc the checksum of this group
  record Group(long position, long durable, int chain, int crc, int records, Bytes body) {
    long end() {
      return position + WalFormat.GROUP_HEADER_BYTES + body.length();
    }

    /// Whether all records lie inside the group. A correct checksum alone does not prove that.
    private boolean isReadable() {
      try {
        replay((_, _) -> {});
        return true;
      } catch (CorruptionError malformed) {
        return false;
      }
    }

    /// Passes on each record with the position behind it.
    void replay(ObjLongConsumer<WalRecord> consumer) {
      var in = new ByteReader(body);
      for (int i = 0; i < records; i++) {
        var record = new WalRecord(in.u64(), in.u8(), in.bytes());
        consumer.accept(record, position + WalFormat.GROUP_HEADER_BYTES + in.position());
      }
      in.end();
    }
  }

  private SegmentReader(StoredFile file, SegmentHeader header, int windowBytes) {
    this.file = file;
    this.header = header;
    limit = header.first() + file.size() - WalFormat.SEGMENT_HEADER_BYTES;
    windowStart = header.first();
    window = ByteBuffer.allocate((int) Math.min(windowBytes, file.size())).limit(0);
  }

  /// Opens the segment at `path` and reads `windowBytes` at a time. A segment gets its name when
  /// its header is durable. So an invalid header is damage, never the result of a crash; the result
  /// is null then.
  static @Nullable SegmentReader open(FileSystem files, String path, int windowBytes) {
    var file = files.open(path, Mode.READ);
    SegmentReader reader = null;
    try {
      var start = ByteBuffer.allocate(WalFormat.SEGMENT_HEADER_BYTES);
      int length = file.read(0, start);
      var header = SegmentHeader.decode(path, Bytes.wrap(start.array(), 0, length));
      reader = header == null ? null : new SegmentReader(file, header, windowBytes);
      return reader;
    } finally {
      if (reader == null) {
        file.close();
      }
    }
  }

  /// Opens the segment at `path` although its header is damaged. The epoch is taken from the first
  /// complete group. Null if there is none.
  static @Nullable SegmentReader salvage(FileSystem files, String path, long first) {
    var file = files.open(path, Mode.READ);
    SegmentReader reader = null;
    try {
      reader = salvage(file, first);
      return reader;
    } finally {
      if (reader == null) {
        file.close();
      }
    }
  }

  private static @Nullable SegmentReader salvage(StoredFile file, long first) {
    if (file.size() > WalFormat.SEGMENT_HEADER_BYTES) {
      var any = new SegmentReader(file, new SegmentHeader(0, first, 0, 0), WINDOW_BYTES);
      for (long at = any.magic(first); at >= 0; at = any.magic(at + 1)) {
        int index = any.need(at, WalFormat.GROUP_HEADER_BYTES);
        if (any.window.getLong(index + 16) == at) {
          var header = new SegmentHeader(0, first, any.window.getLong(index + 8), 0);
          var reader = new SegmentReader(file, header, WINDOW_BYTES);
          if (reader.group(at, any.limit) != null) {
            return reader;
          }
        }
      }
    }
    return null;
  }

  SegmentHeader header() {
    return header;
  }

  /// The size of the file.
  long size() {
    return header.offset(limit);
  }

  /// The complete group at `position`; null if there is none or it ends above `before`.
  @Nullable Group group(long position, long before) {
    int at = need(position, WalFormat.GROUP_HEADER_BYTES);
    if (at < 0
        || window.getInt(at) != WalFormat.GROUP_MAGIC
        || window.getLong(at + 8) != header.epoch()
        || window.getLong(at + 16) != position) {
      return null;
    }
    long length = window.getInt(at + 36);
    long end = position + WalFormat.GROUP_HEADER_BYTES + length;
    if (length < 0 || end > limit || end > before) {
      return null;
    }
    int size = (int) (end - position);
    at = need(position, size);
    int crc = window.getInt(at + 4);
    var checked =
        window.slice(at + WalFormat.GROUP_CHECKED_FROM, size - WalFormat.GROUP_CHECKED_FROM);
    if (Crc32c.of(checked) != crc) {
      return null;
    }
    var body = new byte[(int) length];
    window.get(at + WalFormat.GROUP_HEADER_BYTES, body);
    var group =
        new Group(
            position,
            window.getLong(at + 24),
            window.getInt(at + 32),
            crc,
            window.getInt(at + 40),
            Bytes.wrap(body));
    return group.isReadable() ? group : null;
  }

  /// The first complete group from `position` on that `wanted` accepts, or null. Damaged bytes
  /// before it are skipped.
  @Nullable Group find(long position, Predicate<Group> wanted) {
    for (long at = magic(position); at >= 0; at = magic(at + 1)) {
      var group = group(at, limit);
      if (group != null && wanted.test(group)) {
        return group;
      }
    }
    return null;
  }

  /// The next position from `position` on with the magic number of a group; -1 if there is none.
  private long magic(long position) {
    long at = position;
    while (limit - at >= WalFormat.GROUP_HEADER_BYTES) {
      int index = need(at, WalFormat.GROUP_HEADER_BYTES);
      int last = window.limit() - WalFormat.GROUP_HEADER_BYTES;
      int candidate = index;
      while (candidate <= last && window.getInt(candidate) != WalFormat.GROUP_MAGIC) {
        candidate++;
      }
      at += candidate - index;
      if (candidate <= last) {
        return at;
      }
    }
    return -1;
  }

  /// Drops the buffered window, so that later writes of another process become visible.
  void forget() {
    window.limit(0);
  }

  /// Whether a group header of the current epoch begins at `position`.
  boolean begins(long position) {
    int at = need(position, WalFormat.GROUP_HEADER_BYTES);
    return at >= 0
        && window.getInt(at) == WalFormat.GROUP_MAGIC
        && window.getLong(at + 8) == header.epoch();
  }

  /// Whether the bytes of the next group header are still zero.
  boolean isBlank(long position) {
    int length = (int) Math.min(WalFormat.GROUP_HEADER_BYTES, limit - position);
    int at = need(position, length);
    for (int i = 0; i < length; i++) {
      if (window.get(at + i) != 0) {
        return false;
      }
    }
    return true;
  }

  /// Loads `length` bytes from `position` on and returns their index in the window; -1 if they are
  /// not all in the file.
  private int need(long position, int length) {
    if (position < header.first() || limit - position < length) {
      return -1;
    }
    if (position < windowStart || position + length > windowStart + window.limit()) {
      if (length > window.capacity()) {
        window = ByteBuffer.allocate(length);
      }
      windowStart = position;
      file.read(header.offset(position), window.clear());
      window.flip();
    }
    return (int) (position - windowStart);
  }

  @Override
  public void close() {
    file.close();
  }
}
