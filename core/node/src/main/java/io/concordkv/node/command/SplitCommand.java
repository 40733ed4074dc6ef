package io.concordkv.node.command;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.store.PartialCopy;
import java.util.Arrays;
import java.util.List;

/// The commands with which a shard is copied into two halves.
public sealed interface SplitCommand extends Command.TableChange {
  /// The phases of the parent, in their order.
  enum Phase {
    /// It serves everything, but purges no rows.
    COPYING(1),
    /// It also begins no transaction over several shards.
    DRAINING(2),
    /// It has no intent and no transaction record, and serves nothing.
    FROZEN(3),
    /// The halves have left the shard map, or never were in it. The parent serves everything.
    CANCELLED(4);

    private final int number;

    Phase(int number) {
      this.number = number;
    }

    public void write(ByteWriter out) {
      out.u8(number);
    }

    public static Phase read(ByteReader in) {
      int number = in.u8();
      return Arrays.stream(values())
          .filter(each -> each.number == number)
          .findFirst()
          .orElseThrow(() -> new CorruptionError("a split has the phase " + number));
    }
  }

  /// Moves the parent to a later phase, or begins a later split. So a delayed one has no effect.
  ///
  /// @param lowerHalf the id of this shard identifies the split
  record Advance(long lowerHalf, Phase phase) implements SplitCommand {
    @Override
    public CommandKind kind() {
      return CommandKind.ADVANCE_SPLIT;
    }

    @Override
    public void write(ByteWriter out) {
      phase.write(out.u64(lowerHalf));
    }

    @Override
    public void describe(CommandFields out) {
      out.kind("split").number("lowerHalf", lowerHalf).text("phase", phase.name());
    }
  }

  /// Adds rows of the parent to a half.
  ///
  /// @param piece the number of earlier pieces. With any other number, the half refuses it
  record Fill(long piece, List<PartialCopy.Row> rows, PartialCopy.Position next)
      implements SplitCommand {
    @Override
    public CommandKind kind() {
      return CommandKind.FILL_HALF;
    }

    @Override
    public void write(ByteWriter out) {
      out.varint(piece)
          .list(rows, (w, row) -> w.bytes(row.key()).bytes(row.value()).flag(row.newest()));
      next.write(out);
    }

    static Fill read(ByteReader in) {
      return new Fill(
          in.varint(),
          in.list(row -> new PartialCopy.Row(row.bytes(), row.bytes(), row.flag())),
          PartialCopy.Position.read(in));
    }

    @Override
    public void describe(CommandFields out) {
      out.kind("split").number("piece", piece).number("rows", rows.size());
    }
  }
}
