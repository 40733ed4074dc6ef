package io.concordkv.node.journal;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.command.StoredNames;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.function.LongFunction;

/// The journal of a shard, its role, and the items that it has staged as a copy. Each change adds
/// its rows to a batch, and [#save] completes the batch. On the loop.
///
/// Invariants:
/// - The stored records are those behind [#trimmed], up to [#position].
/// - The staged items are those from [#replayed] to before [#staged].
/// - A shard that was never read or written as a copy has no row.
public final class ShardJournal {
  /// A bump adds at least this much to a position or a revision.
  public static final long LEAST_BUMP = 1_000_000_000;

  /// The factor by which a floor that is ahead of the clock rises more slowly than the clock.
  private static final int SLOWDOWN = 8;

  /// The number of the last record.
  private long position;

  /// The number of the last record that is no longer stored; at most `position`.
  private long trimmed;

  /// The estimated size of the stored records.
  private long bytes;

  /// Whether changes are recorded.
  private boolean recording;

  /// The highest stamp of a command that has turned the recording on or off.
  private long recordingStamp;

  /// Whether the shard serves clients or receives a copy.
  private ShardRole role = ShardRole.PRIMARY;

  /// The stamp of the last change of the role.
  private long stamp;

  /// The stamp of the job that may stage items.
  private long stagingStamp;

  /// The number of staged items.
  private long staged;

  /// The number of those that are applied; at most `staged`.
  private long replayed;

  /// The memory that the base that is being loaded needs, or 0 if none is.
  private long loadingBytes;

  /// The part of it that is loaded.
  private long loadedBytes;

  /// Whether the journal's row is stored.
  private boolean used;

  /// Whether the row has to be written with the next batch.
  private boolean changed;

  /// A number that the source of a copy at `value` cannot have reached.
  public static long bumped(long value, long floor) {
    return Math.max(floor, value + LEAST_BUMP);
  }

  /// The floor of a restore: at least the time and `least`, and higher than that of an earlier
  /// restore of the same data, which the cluster cannot see.
  ///
  /// After a recent bump, `least` is ahead of the clock and equal for both restores. The floor then
  /// rises above it at 125,000 per second, until the clock overtakes it.
  ///
  /// @param least the lowest number that the source of the data cannot have reached
  public static long restoreFloor(long least, long nowMicros) {
    long riseStartMicros = least - SLOWDOWN * LEAST_BUMP;
    return Math.max(nowMicros, least + Math.max(0, nowMicros - riseStartMicros) / SLOWDOWN);
  }

  public void load(Engine engine) {
    var stored = engine.get(JournalKeys.STATE);
    used = stored != null;
    var in = new ByteReader(stored == null ? new ShardJournal().encode() : stored);
    position = in.varint();
    trimmed = in.varint();
    bytes = in.varint();
    recording = in.flag();
    recordingStamp = in.varint();
    role = StoredNames.read(ShardRole.values(), in);
    stamp = in.varint();
    stagingStamp = in.varint();
    staged = in.varint();
    replayed = in.varint();
    loadingBytes = in.varint();
    loadedBytes = in.remaining() > 0 ? in.varint() : 0;
    in.end();
  }

  private Bytes encode() {
    var out = new ByteWriter().varint(position).varint(trimmed).varint(bytes);
    out.flag(recording).varint(recordingStamp).text(role.name()).varint(stamp);
    out.varint(stagingStamp).varint(staged).varint(replayed).varint(loadingBytes);
    return (loadedBytes == 0 ? out : out.varint(loadedBytes)).finish();
  }

  /// Adds the row of the state, if that has changed.
  public void save(WriteBatch batch) {
    if (changed) {
      changed = false;
      used = true;
      batch.put(JournalKeys.STATE, encode());
    }
  }

  /// Whether the shard has rows of a journal or a role, which are stored by format 4 or later.
  public boolean isUsed() {
    return used;
  }

  /// The number of the last record, or 0 if the journal was never started.
  public long position() {
    return position;
  }

  /// The last position without a stored record.
  public long trimmed() {
    return trimmed;
  }

  /// The approximate size of the stored records.
  public long bytes() {
    return bytes;
  }

  public boolean isRecording() {
    return recording;
  }

  /// The stamp of the last start or stop.
  public long recordingStamp() {
    return recordingStamp;
  }

  public ShardRole role() {
    return role;
  }

  /// Makes the state of a restored snapshot a standby of no job, until its first leader promotes
  /// it.
  public static void requireFirstBump(Engine engine, WriteBatch batch) {
    var stored = new ShardJournal();
    stored.load(engine);
    stored.setRole(ShardRole.STANDBY, 0, batch);
    stored.save(batch);
  }

  /// Whether the shard is in the state of [#requireFirstBump]. Each job has a positive stamp.
  public boolean awaitsFirstBump() {
    return role == ShardRole.STANDBY && stamp == 0;
  }

  /// The highest stamp of a command for the role or the staged items.
  public long stamp() {
    return stamp;
  }

  /// The number of the next item to stage.
  public long staged() {
    return staged;
  }

  /// The number of the next item to replay.
  public long replayed() {
    return replayed;
  }

  /// Whether the shard has only a part of a base. It then serves nothing.
  public boolean isLoading() {
    return loadingBytes > 0;
  }

  /// Whether the state in `engine` has only a part of a base.
  public static boolean isLoading(Engine engine) {
    var stored = new ShardJournal();
    stored.load(engine);
    return stored.isLoading();
  }

  /// The memory that the shard will need at the end of the base that it loads.
  public long loadingBytes() {
    return loadingBytes;
  }

  /// Counts a change, and stores its record if there is a reader.
  ///
  /// @param record builds the record of a position
  public void append(LongFunction<JournalItem> record, WriteBatch batch) {
    changed = true;
    position++;
    if (recording) {
      var row = record.apply(position).encode();
      bytes += row.length();
      batch.put(JournalKeys.record(position), row);
    } else {
      trimmed = position;
    }
  }

  /// A stop from before the last start has no effect: its sender did not know the new reader.
  public void record(JournalCommand.Recording command, WriteBatch batch) {
    if (role == ShardRole.STANDBY || (!command.on() && command.stamp() <= recordingStamp)) {
      return;
    }
    changed = true;
    recording = command.on();
    recordingStamp = Math.max(recordingStamp, command.stamp());
    if (!recording || position == 0) {
      jumpTo(Math.max(1, position), batch);
    }
  }

  public void trim(long upTo, WriteBatch batch) {
    long end = Math.min(upTo, position);
    if (end > trimmed) {
      changed = true;
      batch.deleteRange(JournalKeys.records(trimmed + 1, end + 1));
      bytes = bytes / (position - trimmed) * (position - end);
      trimmed = end;
    }
  }

  /// Deletes all records, and continues at another position.
  public void jumpTo(long next, WriteBatch batch) {
    trim(position, batch);
    changed = true;
    position = next;
    trimmed = next;
  }

  /// A standby stores no records.
  public void setRole(ShardRole next, long nextStamp, WriteBatch batch) {
    changed = true;
    role = next;
    stamp = nextStamp;
    if (next == ShardRole.STANDBY) {
      recording = false;
      trim(position, batch);
    }
  }

  /// Whether the job with this stamp has staged the last items.
  public boolean isStagedBy(long job) {
    return stagingStamp == job;
  }

  /// Deletes the staged items from `number` on, and lets a job continue there.
  public void restage(long number, long job, WriteBatch batch) {
    changed = true;
    batch.deleteRange(JournalKeys.staged(Math.max(number, replayed), staged));
    stagingStamp = job;
    staged = number;
    replayed = Math.min(replayed, number);
  }

  public void stage(JournalItem item, WriteBatch batch) {
    changed = true;
    batch.put(JournalKeys.staged(staged++), item.encode());
  }

  /// The next item is applied. It need not be staged.
  public void countReplay(WriteBatch batch) {
    changed = true;
    if (replayed < staged) {
      batch.delete(JournalKeys.staged(replayed));
    }
    replayed++;
    staged = Math.max(staged, replayed);
  }

  /// @param memoryBytes the new value of [#loadingBytes], or 0 if the base is complete
  public void setLoading(long memoryBytes) {
    changed = true;
    loadingBytes = memoryBytes;
    loadedBytes = 0;
  }

  /// Counts rows of the base against the memory that it states.
  public void countLoaded(long memoryBytes) {
    changed = true;
    loadedBytes += memoryBytes;
  }

  /// The stated memory that is left for further rows of the base; negative: it has stated too
  /// little.
  public long spareBytes() {
    return loadingBytes - loadedBytes;
  }
}
