package io.concordkv.node.command;

import io.concordkv.base.codec.ByteWriter;

/// Lets the sequencer of a keyspace allocate the revisions up to `ceiling`. Only in its group.
public record RaiseCeiling(long ceiling) implements Command.TableChange {
  @Override
  public CommandKind kind() {
    return CommandKind.RAISE_CEILING;
  }

  @Override
  public void write(ByteWriter out) {
    out.varint(ceiling);
  }

  @Override
  public void describe(CommandFields out) {
    out.kind("notice").number("ceiling", ceiling);
  }
}
