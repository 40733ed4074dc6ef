package io.concordkv.node.command;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;

/// Changes the [HistoryIds] of the cluster. Only in shard 1.
public sealed interface HistoryChange extends Command.TableChange {
  HistoryIds ids();

  /// Stores the first ids. It has no effect in a cluster that has some.
  record Assign(HistoryIds ids) implements HistoryChange {}

  /// Gives a standby the histories of its primary. It is refused unless both have ids, and the
  /// cluster still follows.
  record Adopt(HistoryIds ids) implements HistoryChange {}

  @Override
  default CommandKind kind() {
    return CommandKind.HISTORY;
  }

  @Override
  default void write(ByteWriter out) {
    ids().write(out.flag(this instanceof Adopt));
  }

  static HistoryChange read(ByteReader in) {
    return in.flag() ? new Adopt(HistoryIds.read(in)) : new Assign(HistoryIds.read(in));
  }

  @Override
  default void describe(CommandFields out) {
    out.kind("notice")
        .text(
            this instanceof Adopt ? "historiesOf" : "founding", HistoryIds.text(ids().founding()));
  }
}
