package io.concordkv.node;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.ReplicaConfig;
import io.concordkv.replica.ReplicaHost;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.transport.SilentTransport;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Makes one member the whole cluster after the permanent loss of a quorum. The node must be
/// stopped.
///
/// It appends a configuration with this member alone, in a term that no other member can have seen,
/// and a record of the operator and the time. The next start replays the log up to this entry. All
/// other members count as removed.
///
/// Entries that only the lost members had are lost. If those members still run, they can continue
/// as a second cluster of the same name until they connect to this one.
public final class UnsafeRecovery {
  /// The result.
  ///
  /// @param index of the entry that records the recovery
  public record Done(long cluster, long member, long index) {}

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
          cluster,
          by,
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

  private static void begin(
      Env env, NodeConfig config, long cluster, String by, Consumer<Done> then) {
    var identity = MemberIdentity.read(env.files());
    if (identity.cluster() != cluster) {
      throw new ConcordException(
          ErrorCode.CLUSTER_ID_MISMATCH,
          "%s holds data of cluster %x, not %x: nothing was changed"
              .formatted(env.files().describe(""), identity.cluster(), cluster));
    }
    var host =
        ReplicaHost.open(env, new SilentTransport(), config.host(identity.member()), (_, _) -> {});
    var engine = LsmEngine.openDeterministic(env, "state", config.lsm());
    var stored = ShardStateMachine.stored(engine);
    var first = identity.firstEntry(Node.GROUP);
    if (isWitness(identity, stored)) {
      host.close();
      engine.close();
      throw new ConcordException(
          ErrorCode.NOT_SUPPORTED_FOR_WITNESS,
          env.files().describe("")
              + " is the directory of a witness, which has none of the cluster's data: nothing was"
              + " changed. Recover a member that has it");
    }
    var replica =
        new ReplicaConfig(
            Node.GROUP, first, RaftConfig.of(identity.member()), 1, 0, config.catchUpBytes(), 0);
    var applied = stored == null ? new SnapshotMark(LogPosition.START, first.next()) : stored;
    var command = new Command.Recover(List.of(identity.member()), by);
    var context =
        EnvelopeCodec.encode(
            CommandEnvelope.of(
                Node.GROUP,
                new RequestId(identity.member(), 0, 0),
                env.clock().wall().toEpochMilli(),
                command));
    var alone = Configuration.of(List.of(identity.member()));
    host.force(
        replica,
        applied,
        new ConfigurationEntry(alone, context),
        index -> {
          host.close();
          engine.close();
          then.accept(new Done(cluster, identity.member(), index));
        });
  }

  private static boolean isWitness(MemberIdentity identity, @Nullable SnapshotMark stored) {
    return stored == null
        ? identity.first().stream()
            .anyMatch(each -> each.id() == identity.member() && each.witness())
        : stored.configuration().witnesses().contains(identity.member());
  }
}
