package io.concordkv.node.command;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.cluster.ShardMapUpdate;
import java.util.List;

/// Changes the rows about readers, restores and standby replication. Only in the default shard.
///
/// @param ifVersion the version that the table must have; [#ANY_VERSION]: no condition
/// @param rows an empty value deletes its row
public record UpdateCopies(long ifVersion, List<ShardMapUpdate.Row> rows)
    implements Command.TableChange {
  /// Such a command leaves the version as it is.
  public static final long ANY_VERSION = -1;

  @Override
  public CommandKind kind() {
    return CommandKind.UPDATE_COPIES;
  }

  @Override
  public void write(ByteWriter out) {
    out.u64(ifVersion).list(rows, (w, row) -> w.bytes(row.key()).bytes(row.value()));
  }

  static UpdateCopies read(ByteReader in) {
    return new UpdateCopies(
        in.u64(), in.list(each -> new ShardMapUpdate.Row(each.bytes(), each.bytes())));
  }

  @Override
  public void describe(CommandFields out) {
    out.kind("copies").number("ifVersion", ifVersion).number("rows", rows.size());
  }
}
