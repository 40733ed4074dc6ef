package io.concordkv.node.table;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.auth.AuthStore;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import org.jspecify.annotations.Nullable;

/// The users, roles and permissions as a table of the shard.
record AuthTable(AuthStore store) implements ReplicatedTable<Command.Auth> {
  @Override
  public Class<Command.Auth> commands() {
    return Command.Auth.class;
  }

  @Override
  public void load(Engine engine) {
    store.load(engine);
  }

  @Override
  public @Nullable ErrorCode apply(
      Command.Auth command, Principal by, long index, WriteBatch batch) {
    return store.apply(command.change(), by, index, batch);
  }

  @Override
  public ClusterFeature feature() {
    if (store.hasExternalRows()) {
      return ClusterFeature.HISTORIES;
    }
    return store.used() ? ClusterFeature.USERS : ClusterFeature.BASE;
  }

  /// The users protect the keys in the new cluster, too.
  @Override
  public void reset(WriteBatch batch) {}
}
