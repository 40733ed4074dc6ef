package io.concordkv.embedded.log;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.wal.WalRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// A record of the log: groups of commits with consecutive numbers. Each group has the time of its
/// commits. The groups are compressed together if that saves space. The format is
/// docs/formats/embedded.md.
public final class CommitRecord {
  /// Kinds of stored records without a time. They are only read.
  static final int RAW_UNTIMED = 1;

  static final int LZ4_UNTIMED = 2;
  static final int RAW = 3;
  static final int LZ4 = 4;

  /// Kinds with more than one group.
  static final int RAW_GROUPS = 5;

  static final int LZ4_GROUPS = 6;

  /// The largest size of a change without its key and value.
  public static final int MAX_CHANGE_OVERHEAD_BYTES = 11;

  private static final int DELETE = 0;
  private static final int PUT = 1;
  private static final int DELETE_RANGE = 2;
  private static final int DELETE_FROM = 3;

  private static final int LENGTH_BYTES = 4;
  private static final int HEADER_BYTES = 20;

  private static final int MIN_CAPACITY_BYTES = 256;

  /// A small commit compresses badly, and the attempt costs more than the rest of its work.
  private static final int MIN_COMPRESSED_BYTES = 512;

  private final ByteWriter body;

  /// The start of the current group, at its length.
  private int start;

  /// The number of the last added commit.
  private long lastCommit;

  /// The time of the open group.
  private long time;

  /// The number of commits in the open group.
  private int count;

  /// @param bytes the expected size
  public CommitRecord(int bytes) {
    body = new ByteWriter(Math.max(MIN_CAPACITY_BYTES, bytes));
  }

  /// Adds a commit. Its mark is its number.
  ///
  /// @param now its time, in milliseconds since 1970
  public void add(WriteBatch batch, long now) {
    addAfterStep(batch, now, 0);
  }

  /// Adds a commit after the wall clock has stepped by `stepMillis`, which is 0 without a step. The
  /// step is stored as the deletion of an empty range, which all releases ignore and no batch
  /// contains.
  void addAfterStep(WriteBatch batch, long now, long stepMillis) {
    if (isEmpty() || batch.mark() != lastCommit + 1 || now != time || stepMillis != 0) {
      endGroup();
      start = body.size();
      time = now;
      body.u32(0).u64(batch.mark()).u64(now).u32(0);
    }
    count++;
    lastCommit = batch.mark();
    var changes = batch.changes();
    if (stepMillis == 0) {
      body.varint(changes.size());
    } else {
      body.varint(changes.size() + 1L).u8(DELETE_RANGE);
      body.bytes(new ByteWriter().u64(stepMillis).finish()).bytes(Bytes.EMPTY);
    }
    for (int i = 0; i < changes.size(); i++) {
      switch (changes.get(i)) {
        case WriteBatch.Change.Put(var key, var value) -> body.u8(PUT).bytes(key).bytes(value);
        case WriteBatch.Change.Delete(var key) -> body.u8(DELETE).bytes(key);
        case WriteBatch.Change.DeleteRange(var range) -> {
          var to = range.to();
          body.u8(to == null ? DELETE_FROM : DELETE_RANGE).bytes(range.from());
          if (to != null) {
            body.bytes(to);
          }
        }
      }
    }
  }

  private void endGroup() {
    if (!isEmpty()) {
      body.patchU32(start, body.size() - start - LENGTH_BYTES);
      body.patchU32(start + LENGTH_BYTES + HEADER_BYTES - 4, count);
      count = 0;
    }
  }

  public boolean isEmpty() {
    return body.size() == 0;
  }

  public int bytes() {
    return body.size();
  }

  /// The number of the last commit.
  public long lastCommit() {
    return lastCommit;
  }

  /// Completes the record, which must contain a commit.
  public WalRecord finish() {
    endGroup();
    boolean alone = start == 0;
    var raw = alone ? body.finish().slice(LENGTH_BYTES) : body.finish();
    var packed = raw.length() < MIN_COMPRESSED_BYTES ? null : CommitCompression.compress(raw);
    return packed == null
        ? new WalRecord(0, alone ? RAW : RAW_GROUPS, raw)
        : new WalRecord(0, alone ? LZ4 : LZ4_GROUPS, packed);
  }

  /// A group that is being read.
  ///
  /// @param time when it was written, in milliseconds since 1970; 0 if unknown
  /// @param commits the encoded commits, to be read once
  public record Group(long firstCommit, long time, int count, ByteReader commits) {
    /// The number of the last batch.
    public long lastCommit() {
      return firstCommit + count - 1;
    }

    /// Reads the step of the wall clock before this group, in place of [#read]. Returns 0 if none
    /// is recorded.
    public long readStepMillis() {
      if (commits.length() == 0 || commits.u8() != DELETE_RANGE) {
        return 0;
      }
      var from = commits.bytes();
      return from.length() == Long.BYTES && commits.bytes().isEmpty()
          ? new ByteReader(from).u64()
          : 0;
    }

    /// Passes the commits to `each` in order. Their marks are their numbers.
    public void read(Consumer<WriteBatch> each) {
      CommitRecord.read(this, each);
    }
  }

  /// The groups of a log record, decompressed, as one record each.
  static List<WalRecord> split(WalRecord record) {
    return switch (record.kind()) {
      case RAW_GROUPS -> split(record.payload());
      case LZ4_GROUPS -> split(CommitCompression.decompress(record.payload()));
      default -> List.of(decompressed(record));
    };
  }

  private static List<WalRecord> split(Bytes raw) {
    var reader = new ByteReader(raw);
    var groups = new ArrayList<WalRecord>();
    do {
      groups.add(new WalRecord(0, RAW, reader.raw(reader.u32())));
    } while (reader.remaining() > 0);
    return groups;
  }

  private static WalRecord decompressed(WalRecord record) {
    return switch (record.kind()) {
      case RAW_UNTIMED, RAW -> record;
      case LZ4_UNTIMED ->
          new WalRecord(0, RAW_UNTIMED, CommitCompression.decompress(record.payload()));
      case LZ4 -> new WalRecord(0, RAW, CommitCompression.decompress(record.payload()));
      default -> throw new CorruptionError("a log record of unknown kind " + record.kind());
    };
  }

  /// Reads the headers of all groups in a log record.
  public static List<Group> readGroups(WalRecord record) {
    return split(record).stream().map(CommitRecord::readGroup).toList();
  }

  /// Reads the header of `record`, which must contain one group.
  static Group readGroup(WalRecord record) {
    var raw = decompressed(record);
    var reader = new ByteReader(raw.payload());
    long first = reader.u64();
    long time = raw.kind() == RAW ? reader.u64() : 0;
    int count = reader.u32();
    if (count < 1 || first < 1 || first > Long.MAX_VALUE - count) {
      throw new CorruptionError(
          "a log record with an invalid range: " + count + " commits from " + first);
    }
    return new Group(first, time, count, reader);
  }

  private static void read(Group group, Consumer<WriteBatch> each) {
    var reader = group.commits;
    for (int i = 0; i < group.count; i++) {
      var batch = new WriteBatch().mark(group.firstCommit + i);
      int changes = reader.length();
      for (int j = 0; j < changes; j++) {
        switch (reader.u8()) {
          case PUT -> batch.put(reader.bytes(), reader.bytes());
          case DELETE -> batch.delete(reader.bytes());
          case DELETE_RANGE -> batch.deleteRange(new KeyRange(reader.bytes(), reader.bytes()));
          case DELETE_FROM -> batch.deleteRange(new KeyRange(reader.bytes(), null));
          default -> throw new CorruptionError("a log record with a change of an unknown kind");
        }
      }
      each.accept(batch);
    }
    reader.end();
  }
}
