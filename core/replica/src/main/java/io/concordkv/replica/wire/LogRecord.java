package io.concordkv.replica.wire;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.raft.Entry;
import io.concordkv.raft.HardState;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.storage.wal.WalRecord;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// A record of a group in the shared log of its loop. The records in order rebuild the log and the
/// hard state of the group.
public sealed interface LogRecord {
  /// Consecutive entries behind `previous`. They replace all earlier entries behind that position.
  /// `previous` has no meaning without entries.
  record Append(@Nullable HardState hardState, LogPosition previous, List<Entry> entries)
      implements LogRecord {}

  /// The log restarts behind `mark`: earlier records of entries are void.
  record Start(SnapshotMark mark) implements LogRecord {}

  /// Entries up to and including `mark` are no longer needed; those behind it stay.
  record Trimmed(SnapshotMark mark) implements LogRecord {}

  /// Whether the member may have lost acknowledged entries or votes.
  record Suspect(boolean suspect) implements LogRecord {}

  /// The replica was removed from this node: all earlier records of the group are void.
  ///
  /// @param term messages of earlier terms were for the removed replica
  /// @param copy whether this repeats an older record, whose part of the log is deleted next. The
  ///   replica may have returned since, so a copy makes nothing void
  record Removed(long term, boolean copy) implements LogRecord {}

  int APPEND = 1;
  int START = 2;
  int TRIMMED = 3;
  int SUSPECT = 4;
  int REMOVED = 5;

  default WalRecord encode(long group) {
    return encode(group, ByteWriter::new);
  }

  /// @param writers returns an empty writer for entries of the given size in bytes
  default WalRecord encode(long group, IntFunction<ByteWriter> writers) {
    return switch (this) {
      case Append(var hardState, var previous, var entries) -> {
        var out = writers.apply(48 + EntryCodec.room(entries));
        out.flag(hardState != null);
        if (hardState != null) {
          out.varint(hardState.term()).u64(hardState.vote()).varint(hardState.committed());
        }
        EntryCodec.write(out, previous);
        EntryCodec.write(out, entries);
        yield new WalRecord(group, APPEND, out.finish());
      }
      case Start(var mark) -> new WalRecord(group, START, mark(mark).finish());
      case Trimmed(var mark) -> new WalRecord(group, TRIMMED, mark(mark).finish());
      case Suspect(var suspect) ->
          new WalRecord(group, SUSPECT, new ByteWriter(1).flag(suspect).finish());
      case Removed(var term, var copy) ->
          new WalRecord(group, REMOVED, new ByteWriter(11).varint(term).flag(copy).finish());
    };
  }

  static LogRecord decode(WalRecord record) {
    var in = new ByteReader(record.payload());
    LogRecord decoded =
        switch (record.kind()) {
          case APPEND -> {
            var hardState = in.flag() ? new HardState(in.varint(), in.u64(), in.varint()) : null;
            var previous = EntryCodec.position(in);
            yield new Append(hardState, previous, EntryCodec.read(in, previous.index() + 1));
          }
          case START -> new Start(EntryCodec.mark(in));
          case TRIMMED -> new Trimmed(EntryCodec.mark(in));
          case SUSPECT -> new Suspect(in.flag());
          case REMOVED -> new Removed(in.varint(), in.flag());
          default ->
              throw new CorruptionError(
                  "group %x has a record of the unknown kind %d: it needs a newer version"
                      .formatted(record.group(), record.kind()));
        };
    in.end();
    return decoded;
  }

  private static ByteWriter mark(SnapshotMark mark) {
    var out = new ByteWriter();
    EntryCodec.write(out, mark);
    return out;
  }
}
