package io.concordkv.backup.journal;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;

/// A step in the copy of a shard. The format is docs/formats/journal.md.
///
/// A copy begins with a base: pieces from number 0, and then their end. Records follow without a
/// gap. A new base may begin at any time, and abandons an incomplete one. Nothing follows a drop.
public sealed interface JournalItem {
  /// The position of the shard behind this item, or behind its base.
  long position();

  /// A record of the journal.
  ///
  /// @param millis the wall clock at its proposal
  /// @param revision the revision of the shard behind it
  /// @param needsSurvey whether its needs are unknown. The copy job then sets those of a survey
  /// @param decided the transactions whose records it stores
  /// @param forgotten the transactions whose records it deletes
  /// @param command only a node decodes it
  record Change(
      long position,
      long millis,
      long revision,
      ShardPositions needs,
      boolean needsSurvey,
      List<Bytes> decided,
      List<Bytes> forgotten,
      Bytes command)
      implements JournalItem {
    public Change withNeeds(ShardPositions surveyed) {
      return new Change(position, millis, revision, surveyed, false, decided, forgotten, command);
    }
  }

  /// Rows of a base: about 512 KiB, or one larger row. No cut ends here.
  ///
  /// @param decided the transactions whose records are among the rows
  record BasePiece(long position, long number, List<Bytes> decided, Bytes rows)
      implements JournalItem {}

  /// Completes a base. The copy job sets the needs from a survey.
  ///
  /// @param millis the wall clock at which the base was frozen
  /// @param pieces the number of its pieces, at least 1
  record BaseEnd(long position, long millis, long revision, long pieces, ShardPositions needs)
      implements JournalItem {
    public BaseEnd withNeeds(ShardPositions surveyed) {
      return new BaseEnd(position, millis, revision, pieces, surveyed);
    }
  }

  /// The shard has left the catalog. The copy job creates this item, with the needs of a survey.
  record Drop(long millis, ShardPositions needs) implements JournalItem {
    @Override
    public long position() {
      return ShardPositions.DROPPED;
    }
  }

  default ShardPositions needs() {
    return ShardPositions.NONE;
  }

  /// The approximate size in memory.
  default int sizeBytes() {
    return 96
        + switch (this) {
          case Change change -> change.command.length();
          case BasePiece piece -> piece.rows.length();
          case BaseEnd _, Drop _ -> 0;
        };
  }

  /// Whether an encoded item is a [BasePiece]. Its first byte suffices.
  static boolean isPiece(Bytes encoded) {
    return !encoded.isEmpty() && encoded.at(0) == 2;
  }

  default Bytes encode() {
    var out = new ByteWriter(sizeBytes());
    write(out);
    return out.finish();
  }

  default void write(ByteWriter out) {
    switch (this) {
      case Change change -> {
        out.u8(1).varint(change.position).varint(change.millis).varint(change.revision);
        change.needs.write(out);
        out.flag(change.needsSurvey).list(change.decided, ByteWriter::bytes);
        out.list(change.forgotten, ByteWriter::bytes).bytes(change.command);
      }
      case BasePiece(var position, var number, var decided, var rows) ->
          out.u8(2).varint(position).varint(number).list(decided, ByteWriter::bytes).bytes(rows);
      case BaseEnd(var position, var millis, var revision, var pieces, var needs) ->
          needs.write(out.u8(3).varint(position).varint(millis).varint(revision).varint(pieces));
      case Drop(var millis, var needs) -> needs.write(out.u8(4).varint(millis));
    }
  }

  static JournalItem read(ByteReader in) {
    int kind = in.u8();
    return switch (kind) {
      case 1 ->
          new Change(
              in.varint(),
              in.varint(),
              in.varint(),
              ShardPositions.read(in),
              in.flag(),
              in.list(ByteReader::bytes),
              in.list(ByteReader::bytes),
              in.bytes());
      case 2 -> new BasePiece(in.varint(), in.varint(), in.list(ByteReader::bytes), in.bytes());
      case 3 ->
          new BaseEnd(in.varint(), in.varint(), in.varint(), in.varint(), ShardPositions.read(in));
      case 4 -> new Drop(in.varint(), ShardPositions.read(in));
      default -> throw new CorruptionError("a journal has an item of kind " + kind);
    };
  }
}
