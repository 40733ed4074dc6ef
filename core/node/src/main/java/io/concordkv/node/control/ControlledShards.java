package io.concordkv.node.control;

import io.concordkv.base.ConcordException;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.placement.LoadReport;
import io.concordkv.node.shard.ShardStateMachine;
import java.util.function.Consumer;

/// The shards of a node, as the control of the cluster uses them. On the loop.
public interface ControlledShards {
  /// The state of the default shard, which has the members and the shard map.
  ShardStateMachine cluster();

  /// Lets the replicas of this witness follow a map from another member.
  void followAsWitness(ShardMap map);

  /// Whether this node leads the default shard.
  boolean leadsCluster();

  /// Whether [#cluster] has the entries of all earlier leaders.
  boolean hasAppliedEarlierTerms();

  /// Runs `task` when [#cluster] has all changes that were acknowledged before the call.
  void await(Reply<?> request, Runnable task);

  /// Sends `command` through the log of the default shard.
  void submit(Command.TableChange command, Runnable settled, Consumer<ConcordException> failed);

  /// Proposes a command that a later leader must not get. The default implementation only calls
  /// [#submit].
  default void submitAsLeader(
      Command.TableChange command, Runnable settled, Consumer<ConcordException> failed) {
    submit(command, settled, failed);
  }

  /// The replicas that are here or have to be.
  LoadReport report();

  /// The number of replicas that this node can hold.
  long maxReplicas();

  /// Lets the node `to` lead `shard`, if this node leads it.
  void transferLeadership(long shard, long to);

  /// Sends a change of the users of the default keyspace, which may be lost.
  void changeUsers(AuthChange change);
}
