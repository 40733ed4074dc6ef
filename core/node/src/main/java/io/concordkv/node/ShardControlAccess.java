package io.concordkv.node;

import io.concordkv.base.ConcordException;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.control.ControlledShards;
import io.concordkv.node.placement.LoadReport;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.transaction.LocalShard;
import io.concordkv.raft.Role;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/// Gives the control of the cluster its access to the shards on this node.
///
/// @param commits counts the committed transactions of a shard that others have still to apply
record ShardControlAccess(HostedShards shards, ToLongFunction<LocalShard> commits)
    implements ControlledShards {
  @Override
  public ShardStateMachine cluster() {
    return shards.defaultShard().stateMachine();
  }

  @Override
  public void followAsWitness(ShardMap map) {
    shards.followAsWitness(map);
  }

  @Override
  public boolean hasAppliedEarlierTerms() {
    return cluster().applied().last().term()
        == shards.defaultShard().replica().status().last().term();
  }

  @Override
  public boolean leadsCluster() {
    return shards.defaultShard().replica().status().role() == Role.LEADER;
  }

  @Override
  public void await(Reply<?> request, Runnable task) {
    shards.defaultShard().await(request, task);
  }

  @Override
  public void submit(
      Command.TableChange command, Runnable settled, Consumer<ConcordException> failed) {
    shards.defaultShard().submit(command, settled, failed);
  }

  @Override
  public void submitAsLeader(
      Command.TableChange command, Runnable settled, Consumer<ConcordException> failed) {
    shards.defaultShard().submitAsLeader(command, settled, failed);
  }

  @Override
  public LoadReport report() {
    return shards.report(commits);
  }

  @Override
  public long maxReplicas() {
    return shards.limits().maxReplicas();
  }

  @Override
  public void transferLeadership(long shard, long to) {
    var here = shards.get(shard);
    if (here != null && !here.hasSlowFollower(to)) {
      here.parts.leases.beforeDeparture(() -> here.replica().transferLeadership(to));
    }
  }

  @Override
  public void changeUsers(AuthChange change) {
    shards.defaultShard().accounts().change(change, Reply.ofCluster(_ -> {}, _ -> {}));
  }
}
