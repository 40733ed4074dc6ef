package io.concordkv.node.shard;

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
              instanceof Command.UpdateShardMap(var update)) {
        var _ = table.apply(update, new WriteBatch());
      }
    }
    return table.current();
  }
}
