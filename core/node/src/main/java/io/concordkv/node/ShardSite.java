package io.concordkv.node;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileSystem;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.replica.HostConfig;
import io.concordkv.storage.engine.lsm.LsmDirectory;
import java.util.List;

/// The place of a shard on a node, and the beginning of its log.
///
/// @param id the id of the shard and of its Raft group
/// @param keyspace the id of its keyspace
/// @param directory the directory of the shard in the data directory: empty, or with a final slash
/// @param first the first log entry, which all founders write alike; empty on a node that joins
record ShardSite(long id, int keyspace, String directory, ConfigurationEntry first) {
  /// The first entry of a node that joins.
  static final ConfigurationEntry JOINS = new ConfigurationEntry(Configuration.EMPTY, Bytes.EMPTY);

  private static final String SHARDS = "shards";
  private static final String STATE = "state";

  /// The default shard has its files where nodes without keyspaces have them.
  static ShardSite ofDefault(MemberIdentity identity) {
    return new ShardSite(
        ShardMap.DEFAULT_SHARD,
        KeyspaceDescriptor.DEFAULT.id(),
        "",
        identity.firstEntry(ShardMap.DEFAULT_SHARD));
  }

  /// @param founds whether this node starts the Raft group together with the other founders
  static ShardSite of(ShardDescriptor shard, boolean founds) {
    return new ShardSite(
        shard.id(),
        shard.keyspace(),
        directory(shard.id()),
        founds ? firstEntry(shard.id(), shard.founders()) : JOINS);
  }

  private static ConfigurationEntry firstEntry(long id, List<Long> nodes) {
    var founders = nodes.stream().sorted().map(node -> new Command.Founder(node, List.of()));
    var found = new Command.Found(founders.toList());
    var context = EnvelopeCodec.encode(CommandEnvelope.of(id, new RequestId(0, 0, 0), 0, found));
    return new ConfigurationEntry(Configuration.of(nodes), context);
  }

  private static String directory(long id) {
    return SHARDS + "/" + id + "/";
  }

  boolean isDefault() {
    return id == ShardMap.DEFAULT_SHARD;
  }

  /// The type of this member until the state names the members.
  MemberType firstType() {
    return isDefault() || !first.next().voters().isEmpty() ? MemberType.VOTER : MemberType.LEARNER;
  }

  /// The directory of the state's engine.
  String state() {
    return directory + STATE;
  }

  /// The settings of the log of a node, which knows the durable states in `files`.
  static HostConfig host(FileSystem files, NodeConfig config, long member) {
    return config
        .host(member)
        .withDurableIndex(id ->
            LsmDirectory.durableMark(files, id == ShardMap.DEFAULT_SHARD ? STATE : state(id)));
  }

  /// The ids of the shards with a directory. Blocks.
  static List<Long> stored(FileSystem files) {
    var names = files.exists(SHARDS) ? files.list(SHARDS) : List.<String>of();
    return names.stream()
        .filter(name -> name.matches("[1-9][0-9]{0,17}"))
        .map(Long::valueOf)
        .toList();
  }

  /// Deletes the state of a removed replica. Its directory stays only if it has saved snapshots.
  /// Blocks.
  static void delete(FileSystem files, long id) {
    LsmDirectory.discard(files, state(id));
    for (var directory : List.of(state(id), SHARDS + "/" + id)) {
      if (files.exists(directory) && files.list(directory).isEmpty()) {
        files.delete(directory);
      }
    }
  }

  /// The directory of the state's engine, for a shard that is not the default one.
  static String state(long id) {
    return directory(id) + STATE;
  }
}
