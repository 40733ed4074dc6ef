package io.concordkv.node.intent;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.command.ArchiveResults;
import io.concordkv.node.command.WriteId;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The results of keyed writes that are only on disk. An object is the immutable list of their
/// generations, so workers can read with it.
///
/// A *generation* has the results of a quarter of the retention time, and expires with one range
/// deletion. A lookup reads one row in each generation.
///
/// During a split no generation expires, and new results go to one that has begun in this split.
/// The halves can thus copy all earlier generations while the shard still serves.
///
/// @param clockSeconds a time that leaders advance, and that outlasts restarts and copies
/// @param next the number of the next generation
/// @param split the lower half of the split in which the newest generation began, or 0 if it began
///   outside a split
/// @param generations the oldest first
public record ResultArchive(long clockSeconds, int next, long split, List<Generation> generations) {
  public static final ResultArchive NONE = new ResultArchive(0, 0, 0, List.of());

  /// The row of this record.
  public static final Bytes KEY = TransactionKeys.resultPrefix().u8(3).finish();

  /// The rows of all generations.
  static final KeyRange ROWS = KeyRange.prefix(TransactionKeys.resultPrefix().u8(4).finish());

  private static final int GENERATIONS = 4;

  /// @param firstSeconds the clock at its first result
  /// @param lastSeconds the clock at its last result
  /// @param bytes the size of its rows
  record Generation(int number, long firstSeconds, long lastSeconds, long bytes) {}

  private static ByteWriter prefix(int generation) {
    return new ByteWriter(32).raw(ROWS.from()).u32(generation);
  }

  public boolean isEmpty() {
    return generations.isEmpty();
  }

  /// The number of the oldest generation. It rises with each expiry.
  int oldest() {
    return isEmpty() ? next : generations.getFirst().number;
  }

  /// The size that counts toward the quota.
  public long bytes() {
    long sum = 0;
    for (var generation : generations) {
      sum += generation.bytes;
    }
    return sum;
  }

  /// Returns the newest result with this id. Blocks.
  public @Nullable WriteResult find(View view, WriteId id) {
    for (var generation : generations.reversed()) {
      var row = view.get(id.write(prefix(generation.number)).finish());
      if (row != null) {
        return WriteResult.decode(row);
      }
    }
    return null;
  }

  /// The rows that cannot change while the split with this lower half runs.
  public KeyRange closedRows(long lowerHalf) {
    int open = !isEmpty() && split == lowerHalf ? generations.getLast().number : next;
    return new KeyRange(ROWS.from(), prefix(open).finish());
  }

  /// Returns the archive after `command`, and adds its changes to `batch`.
  ///
  /// @param lowerHalf the lower half of the running split, or 0 if no split is running
  ResultArchive apply(
      ArchiveResults command, Map<WriteId, WriteResult> moved, long lowerHalf, WriteBatch batch) {
    long now = Math.max(clockSeconds, command.clockSeconds());
    var kept = new ArrayList<>(generations);
    while (lowerHalf == 0
        && !kept.isEmpty()
        && now - kept.getFirst().lastSeconds >= command.keptSeconds()) {
      batch.deleteRange(KeyRange.prefix(prefix(kept.removeFirst().number).finish()));
    }
    boolean begins =
        !moved.isEmpty()
            && (kept.isEmpty()
                || (lowerHalf == 0
                    ? now - kept.getLast().firstSeconds >= command.keptSeconds() / GENERATIONS
                    : split != lowerHalf));
    if (!moved.isEmpty()) {
      kept.add(
          add(begins ? new Generation(next, now, now, 0) : kept.removeLast(), moved, now, batch));
    }
    var after =
        new ResultArchive(
            now, begins ? next + 1 : next, begins ? lowerHalf : split, List.copyOf(kept));
    batch.put(KEY, after.encode());
    return after;
  }

  private static Generation add(
      Generation to, Map<WriteId, WriteResult> moved, long now, WriteBatch batch) {
    long bytes = to.bytes;
    for (var each : moved.entrySet()) {
      var key = each.getKey().write(prefix(to.number)).finish();
      var value = each.getValue().copiedAt(0, false).encode();
      batch.put(key, value);
      bytes += key.length() + value.length();
    }
    return new Generation(to.number, to.firstSeconds, now, bytes);
  }

  /// The archive of a half. It has all rows, but only half of the quota, so it counts half of them.
  ResultArchive halved() {
    var halves =
        generations.stream()
            .map(each ->
                new Generation(each.number, each.firstSeconds, each.lastSeconds, each.bytes / 2));
    return new ResultArchive(clockSeconds, next, 0, halves.toList());
  }

  Bytes encode() {
    return new ByteWriter()
        .varint(clockSeconds)
        .u32(next)
        .u64(split)
        .list(
            generations,
            (out, each) ->
                out.u32(each.number)
                    .varint(each.firstSeconds)
                    .varint(each.lastSeconds)
                    .varint(each.bytes))
        .finish();
  }

  static ResultArchive decode(Bytes row) {
    var in = new ByteReader(row);
    var archive =
        new ResultArchive(
            in.varint(),
            in.u32(),
            in.u64(),
            in.list(
                each -> new Generation(each.u32(), each.varint(), each.varint(), each.varint())));
    in.end();
    return archive;
  }
}
