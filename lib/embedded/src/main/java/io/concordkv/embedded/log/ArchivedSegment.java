package io.concordkv.embedded.log;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.base.env.StoredFile;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.storage.wal.WalRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// A closed segment of the log, copied to a file in an archive or a backup. The file is named by
/// its commits and never changes. The format is docs/formats/backup.md.
///
/// @param firstCommit the number of the first commit
/// @param lastCommit the number of the last commit
public record ArchivedSegment(long firstCommit, long lastCommit) {
  private static final int MAGIC = 0x434B4C46;
  private static final int VERSION = 2;
  private static final int HEADER_BYTES = 16;
  private static final int END = 0;

  /// Version 1: one group, as in the log.
  private static final int GROUP = 1;

  private static final int BLOCK = 2;
  private static final int RAW = 0;
  private static final int LZ4 = 1;
  private static final int FRAME_HEADER_BYTES = 6;
  private static final int END_BYTES = 29;
  private static final int BLOCK_BYTES = 256 << 10;
  private static final int DIGITS = 20;
  private static final String SUFFIX = ".log";

  public String name() {
    return String.format(Locale.ROOT, "%020d-%020d%s", firstCommit, lastCommit, SUFFIX);
  }

  /// The segments in `directory`, in the order of their commits.
  public static List<ArchivedSegment> list(FileSystemDirectory directory) {
    var found = new ArrayList<ArchivedSegment>();
    for (var name : directory.files().list(directory.path())) {
      if (name.length() == 2 * DIGITS + 1 + SUFFIX.length() && name.endsWith(SUFFIX)) {
        try {
          found.add(
              new ArchivedSegment(
                  Long.parseLong(name.substring(0, DIGITS)),
                  Long.parseLong(name.substring(DIGITS + 1, 2 * DIGITS + 1))));
        } catch (NumberFormatException _) {
          throw new CorruptionError(
              directory.files().describe(directory.pathOf(name)),
              0,
              "its name does not consist of two commit numbers");
        }
      }
    }
    return found; // names are sorted, and have leading zeros
  }

  /// Writes a segment. Groups are compressed together, whatever their form in the log: many small
  /// commits have more in common than one.
  public static final class Writer implements AutoCloseable {
    private final FileSystemDirectory directory;
    private final String unfinished;
    private final StoredFile file;

    /// Groups that are not in a frame yet.
    private ByteWriter block = new ByteWriter(BLOCK_BYTES);

    /// Frames that are not in the file yet.
    private ByteWriter frames = new ByteWriter(HEADER_BYTES);

    /// The file position of the next write.
    private long at;

    /// The first commit written so far, or 0 if there is none.
    private long firstCommit;

    /// The last commit written so far.
    private long lastCommit;

    /// The latest time of a written group, in milliseconds.
    private long time;

    /// @param store the id of the store that owns the log
    public Writer(FileSystemDirectory directory, String unfinished, long store) {
      this.directory = directory;
      this.unfinished = unfinished;
      file = directory.files().open(directory.pathOf(unfinished), Mode.WRITE);
      file.truncate(0);
      frames.u32(MAGIC).u32(VERSION).u64(store);
    }

    public void add(WalRecord record) {
      for (var raw : CommitRecord.split(record)) {
        var group = CommitRecord.readGroup(raw);
        firstCommit = firstCommit == 0 ? group.firstCommit() : firstCommit;
        lastCommit = group.lastCommit();
        time = Math.max(time, group.time());
        block.u8(raw.kind()).bytes(raw.payload());
      }
      if (block.size() >= BLOCK_BYTES) {
        endBlock();
        write();
      }
    }

    private void endBlock() {
      var raw = block.finish();
      block = new ByteWriter(BLOCK_BYTES);
      var packed = CommitCompression.compress(raw);
      var payload = packed == null ? raw : packed;
      int from = frames.size();
      frames.u8(BLOCK).u8(packed == null ? RAW : LZ4).u32(payload.length()).raw(payload);
      frames.u32(frames.crc(from));
    }

    private void write() {
      var bytes = frames.finish();
      frames = new ByteWriter(END_BYTES);
      file.write(at, bytes.toByteBuffer());
      at += bytes.length();
    }

    /// The last commit added; 0 if there is none.
    long lastCommit() {
      return lastCommit;
    }

    /// Completes the file and gives it its name, durably.
    public ArchivedSegment finish() {
      if (block.size() > 0) {
        endBlock();
      }
      int from = frames.size();
      frames.u8(END).u64(firstCommit).u64(lastCommit).u64(time);
      frames.u32(frames.crc(from));
      write();
      file.sync();
      file.close();
      var finished = new ArchivedSegment(firstCommit, lastCommit);
      directory.publish(unfinished, finished.name());
      return finished;
    }

    @Override
    public void close() {
      file.close();
    }
  }

  /// Reads a segment and verifies all of it.
  public static final class Reader implements AutoCloseable {
    private final ArchivedSegment log;
    private final String path;
    private final StoredFile file;
    private final long size;

    /// The bytes that were read from the file. Its position marks those that are not parsed yet.
    private ByteBuffer window = ByteBuffer.allocate(BLOCK_BYTES).limit(0);

    /// The file position of the next byte to parse.
    private long at;

    /// The unread groups of the current block.
    private ByteReader block = new ByteReader(Bytes.EMPTY);

    /// The first commit read so far, or 0 if there is none.
    private long firstCommit;

    /// The last commit read so far.
    private long lastCommit;

    /// Whether the last group has been read.
    private boolean ended;

    public Reader(FileSystemDirectory directory, ArchivedSegment log, long store) {
      this.log = log;
      path = directory.files().describe(directory.pathOf(log.name()));
      file = directory.files().open(directory.pathOf(log.name()), Mode.READ);
      size = file.size();
      boolean whole = false;
      try {
        var header = new ByteReader(take(HEADER_BYTES));
        int magic = header.u32();
        int version = header.u32();
        if (magic != MAGIC || version < 1 || version > VERSION) {
          throw damaged("it is not a log segment of version " + VERSION + " or older");
        }
        if (header.u64() != store) {
          throw damaged("it belongs to another store");
        }
        whole = true;
      } finally {
        if (!whole) {
          file.close();
        }
      }
    }

    /// The next group; null at the end. Throws a [CorruptionError] for damage.
    public CommitRecord.@Nullable Group next() {
      while (!ended && block.remaining() == 0) {
        readFrame();
      }
      if (ended) {
        return null;
      }
      var group = CommitRecord.readGroup(new WalRecord(0, block.u8(), block.bytes()));
      if (firstCommit != 0 && group.firstCommit() <= lastCommit) {
        throw damaged("its commits are out of order");
      }
      firstCommit = firstCommit == 0 ? group.firstCommit() : firstCommit;
      lastCommit = group.lastCommit();
      return group;
    }

    private void readFrame() {
      long from = at;
      if (new ByteReader(peek(1)).u8() == END) {
        end();
        return;
      }
      var header = new ByteReader(peek(FRAME_HEADER_BYTES));
      int tag = header.u8();
      int kind = header.u8();
      int length = header.u32();
      if ((tag != GROUP && tag != BLOCK) || length < 0 || length > size - at) {
        throw damaged("a group of commits is damaged");
      }
      var bytes = take(FRAME_HEADER_BYTES + length + 4);
      check(bytes, from);
      var payload = bytes.slice(FRAME_HEADER_BYTES, bytes.length() - 4);
      if (tag == GROUP) {
        payload = new ByteWriter(length + FRAME_HEADER_BYTES).u8(kind).bytes(payload).finish();
      } else if (kind != RAW) {
        payload = CommitCompression.decompress(payload);
      }
      block = new ByteReader(payload);
    }

    private void end() {
      long from = at;
      var bytes = take(END_BYTES);
      check(bytes, from);
      var end = new ByteReader(bytes);
      end.u8();
      if (end.u64() != firstCommit
          || end.u64() != lastCommit
          || firstCommit != log.firstCommit
          || lastCommit != log.lastCommit
          || at != size) {
        throw damaged("its commits do not match its name");
      }
      ended = true;
    }

    private void check(Bytes bytes, long from) {
      int end = bytes.length() - 4;
      if (Crc32c.of(bytes.slice(0, end)) != new ByteReader(bytes.slice(end)).u32()) {
        at = from;
        throw damaged("its checksum is wrong");
      }
    }

    private CorruptionError damaged(String reason) {
      return new CorruptionError(path, at, reason);
    }

    private Bytes take(int length) {
      var bytes = peek(length);
      window.position(window.position() + length);
      at += length;
      return bytes;
    }

    /// A copy of the next `length` bytes.
    private Bytes peek(int length) {
      if (size - at < length) {
        throw damaged("it is too short");
      }
      if (window.remaining() < length) {
        if (length > window.capacity()) {
          window = ByteBuffer.allocate(length);
        }
        file.read(at, window.clear());
        window.flip();
      }
      var bytes = new byte[length];
      window.get(window.position(), bytes);
      return Bytes.wrap(bytes);
    }

    @Override
    public void close() {
      file.close();
    }
  }
}
