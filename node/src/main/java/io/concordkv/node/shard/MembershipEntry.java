package io.concordkv.node.shard;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.InvariantError;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.storage.engine.WriteBatch;
import org.jspecify.annotations.Nullable;

/// An entry about members, alarms or the shard map, and not about the keyspace: a command, a
/// configuration that takes effect, or both.
record MembershipEntry(@Nullable CommandEnvelope envelope, @Nullable Configuration configuration) {
  static MembershipEntry of(ConfigurationEntry entry) {
    var context = entry.context();
    return new MembershipEntry(
        context.isEmpty() ? null : EnvelopeCodec.decode(context), entry.next());
  }

  /// Returns the reason why the command was refused; null: it was applied, or there is none.
  @Nullable ErrorCode apply(
      MemberTable members, ClusterNotices notices, ShardMapTable shardMap, WriteBatch batch) {
    ErrorCode refused = null;
    if (envelope != null) {
      refused =
          switch (envelope.command()) {
            case Command.Membership command -> members.apply(command, batch);
            case Command.Notice command -> notices.apply(command, batch);
            case Command.UpdateShardMap(var update) -> shardMap.apply(update, batch);
            case Command.Change _,
                Command.Auth _,
                Command.Maintenance _,
                Command.TransactionStep _ ->
                throw new InvariantError("the command concerns neither members nor alarms");
          };
    }
    if (configuration != null) {
      members.follow(configuration, batch);
    }
    return refused;
  }
}
