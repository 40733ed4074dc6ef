package io.concordkv.node.table;

import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.raft.Entry;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;

/// The shard map of a stopped node. Its latest changes may be in the log only.
public final class LoggedShardMap {
  private LoggedShardMap() {}

  /// The map in the state `engine` after the entries of `log` that it lacks. Blocks.
  public static ShardMap read(Engine engine, List<Entry> log) {
    var table = new ShardMapTable();
    table.load(engine);
    for (var entry : log) {
      if (entry.index() > engine.mark()
          && entry.kind() == Entry.Kind.COMMAND
          && EnvelopeCodec.decode(entry.payload()).command()
              instanceof Command.UpdateShardMap update) {
        var _ = table.apply(update, Principal.NOBODY, entry.index(), new WriteBatch());
      }
    }
    return table.current();
  }
}
