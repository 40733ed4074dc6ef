package io.concordkv.node;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.members.LogEvidence;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.table.LoggedShardMap;
import io.concordkv.node.table.ShardKeys;
import io.concordkv.raft.Entry;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.ReplicaHost;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.transport.SilentTransport;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Makes one member the whole cluster after the permanent loss of a quorum. The node must be
/// stopped.
///
/// It appends a configuration with this member alone, in a term that no other member can have seen,
/// and a record of the operator and the time. The next start replays the log up to this entry. All
/// other members count as removed. The same happens in each shard of a keyspace with a replica
/// here.
///
/// Entries that only the lost members had are lost. If those members still run, they can continue
/// as a second cluster of the same name until they connect to this one.
public final class UnsafeRecovery {
  /// The result.
  ///
  /// @param index of the entry that records the recovery; 0 if only shards were recovered
  /// @param shards the shards of keyspaces whose only member this one is now
  /// @param unusable the shards whose replica here had not arrived, was leaving or is damaged
  /// @param lost the keyspaces with a shard that has no usable replica here
  public record Done(
      long cluster,
      long member,
      long index,
      List<Long> shards,
      List<Long> unusable,
      List<String> lost) {
    public Done {
      shards = List.copyOf(shards);
      unusable = List.copyOf(unusable);
      lost = List.copyOf(lost);
    }
  }

  /// @param only the shards to recover, or null for the default shard and all others
  private record Order(long cluster, @Nullable List<Long> only, String by) {}

  private UnsafeRecovery() {}

  /// Reports the id of the cluster to which the data belongs. On the loop.
  public static void cluster(Env env, Consumer<Long> then) {
    then.accept(MemberIdentity.read(env.files()).cluster());
  }

  /// Blocks, except for the last sync; `then` runs after it. On the loop. Fails with a
  /// [ConcordException] if the data is not of `cluster`, or if another process has it open.
  ///
  /// @param by the operator, for the record
  public static void run(Env env, NodeConfig config, long cluster, String by, Consumer<Done> then) {
    locked(env, config, new Order(cluster, null, by), then);
  }

  /// Recovers only these shards of keyspaces, in a cluster that has kept its quorum. Changes
  /// nothing unless the node has a usable replica of each. It blocks and fails as [#run] does.
  public static void shards(
      Env env, NodeConfig config, long cluster, List<Long> shards, String by, Consumer<Done> then) {
    locked(env, config, new Order(cluster, shards, by), then);
  }

  private static void locked(Env env, NodeConfig config, Order order, Consumer<Done> then) {
    if (!MemberIdentity.isSettled(env.files())) {
      throw new ConcordException(
          ErrorCode.MEMBER_NOT_FOUND,
          env.files().describe("") + " holds no data of a node: nothing was changed");
    }
    var lock = DataDirectoryLock.of(env.files());
    boolean begun = false;
    try {
      begin(
          env,
          config,
          order,
          done -> {
            lock.close();
            then.accept(done);
          });
      begun = true;
    } finally {
      if (!begun) {
        lock.close();
      }
    }
  }

  private static void begin(Env env, NodeConfig config, Order order, Consumer<Done> then) {
    long cluster = order.cluster;
    var only = order.only;
    var identity = MemberIdentity.read(env.files());
    if (identity.cluster() != cluster) {
      throw new ConcordException(
          ErrorCode.CLUSTER_ID_MISMATCH,
          "%s holds data of cluster %x, not %x: nothing was changed"
              .formatted(env.files().describe(""), identity.cluster(), cluster));
    }
    LogEvidence.requireLog(env.files());
    var host =
        ReplicaHost.open(
            env,
            new SilentTransport(),
            ShardSite.host(env.files(), config, identity.member()),
            (_, _) -> {});
    var replicas = new ForcedReplicas(env, config, host.log(), identity.member(), order.by);
    boolean begun = false;
    try (var engine = LsmEngine.openDeterministic(env, "state", config.lsm())) {
      var stored = ShardKeys.applied(engine);
      if (isWitness(identity, stored)) {
        throw new ConcordException(
            ErrorCode.NOT_SUPPORTED_FOR_WITNESS,
            env.files().describe("")
                + " is the directory of a witness, which has none of the cluster's data: nothing was"
                + " changed. Recover a member that has it");
      }
      var forceDefault =
          only == null ? replicas.prepareDefault(identity.firstEntry(Node.GROUP), stored) : null;
      if (only == null && forceDefault == null) {
        throw new ConcordException(
            ErrorCode.MEMBER_NOT_FOUND,
            ("%s is the directory of member %x, which was removed from its cluster or has not"
                    + " received its data: nothing was changed. Recover another member, or restore"
                    + " a snapshot")
                .formatted(env.files().describe(""), identity.member()));
      }
      var actions = new TreeMap<Long, Supplier<List<Entry>>>();
      var unusable = new ArrayList<Long>();
      for (long shard : new TreeSet<>(only == null ? host.log().unstarted() : only)) {
        Supplier<List<Entry>> action = null;
        String damage = "";
        try {
          action = replicas.prepare(shard, engine);
        } catch (CorruptionError damaged) {
          damage = " (" + damaged.getMessage() + ")";
        }
        if (action != null) {
          actions.put(shard, action);
        } else if (only != null) {
          throw noReplica(env, shard, damage);
        } else if (shard != Node.GROUP) {
          unusable.add(shard);
        }
      }
      for (var action : actions.values()) {
        var _ = action.get();
      }
      var shards = List.copyOf(actions.keySet());
      Done done;
      if (forceDefault != null) {
        var log = forceDefault.get();
        var lost = lost(LoggedShardMap.read(engine, log), actions.keySet());
        done = new Done(cluster, identity.member(), log.getLast().index(), shards, unusable, lost);
      } else {
        done = new Done(cluster, identity.member(), 0, shards, unusable, List.of());
      }
      host.log()
          .sync(() -> {
            host.close();
            then.accept(done);
          });
      begun = true;
    } finally {
      if (!begun) {
        host.close();
      }
    }
  }

  private static List<String> lost(ShardMap map, Set<Long> recovered) {
    return map.keyspaces().stream()
        .filter(keyspace -> keyspace.id() != KeyspaceDescriptor.DEFAULT.id())
        .filter(keyspace ->
            map.shardsOf(keyspace.id()).stream()
                .anyMatch(shard -> !shard.reserved() && !recovered.contains(shard.id())))
        .map(KeyspaceDescriptor::name)
        .sorted()
        .toList();
  }

  private static ConcordException noReplica(Env env, long shard, String damage) {
    return new ConcordException(
        ErrorCode.SHARD_NOT_FOUND,
        "%s has no usable replica of shard %s%s: nothing was changed. Choose a member that has one;"
                .formatted(env.files().describe(""), Long.toUnsignedString(shard), damage)
            + " `concord shard list` prints them");
  }

  private static boolean isWitness(MemberIdentity identity, @Nullable SnapshotMark stored) {
    // The stored state of a witness may be older than its addition.
    return identity.first().stream()
            .anyMatch(each -> each.id() == identity.member() && each.witness())
        || (stored != null && stored.configuration().witnesses().contains(identity.member()));
  }
}
