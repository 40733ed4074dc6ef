package io.concordkv.node.transaction;

import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.intent.KeptRecords;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionMessage;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps the leader of a shard from working for coordinators that are being dropped. Such a
/// coordinator may be only cut off, and return at any time.
///
/// | the coordinator is | the leader |
/// |---|---|
/// | closing or dropped | gives no vote for a commit, and counts none as this coordinator |
/// | dropped | also ignores its messages that a transaction has committed |
///
/// A later leader may follow an older shard map. So the log of the shard gets a fence with a
/// version of the map. A leader that has not reached it treats all coordinators as dropped.
final class DropFence {
  private final LocalShard shard;
  private final long term;
  private final Supplier<ShardMap> map;

  /// Whether the entry that raises the fence is in the log.
  private boolean proposing;

  DropFence(LocalShard shard, long term, Supplier<ShardMap> map) {
    this.shard = shard;
    this.term = term;
    this.map = map;
  }

  /// Whether the map of this leader has every change that an earlier leader has relied on.
  boolean isCurrent() {
    return shard.state().appliedTerm() == term && map.get().version() >= shard.state().fence();
  }

  /// The message that counts in place of one from or to another shard, or null if the message is
  /// dropped.
  @Nullable TransactionMessage filter(TransactionMessage message) {
    long coordinator = message.transaction().shard();
    return switch (message) {
      case TransactionMessage.Vote(var id, var voter, StepResult.Done _)
          when !isTrusted(coordinator) || map.get().isClosing(coordinator) ->
          new TransactionMessage.Vote(id, voter, new StepResult.Moved());
      case TransactionMessage.Resolve(_, var committed, _)
          when committed && !isTrusted(coordinator) ->
          null;
      case TransactionMessage.StatusReply(_, var committed, _)
          when committed && !isTrusted(coordinator) ->
          null;
      default -> message;
    };
  }

  private boolean isTrusted(long coordinator) {
    return isCurrent() && !map.get().wasDropped(coordinator);
  }

  /// Whether the shard has applied a fence with at least this version. Otherwise this proposes one,
  /// if it can. All outcomes that the leader has accepted must be proposed before.
  boolean ensure(long mapVersion) {
    long fence = shard.state().fence();
    if (fence >= mapVersion) {
      return true;
    }
    if (!proposing && map.get().version() >= mapVersion) {
      var steps = shard.steps();
      var entry = KeptRecords.entry(KeptRecords.fence(mapVersion));
      proposing = steps.propose(entry, Principal.CLUSTER, _ -> proposing = false) == null;
      if (proposing && fence > 0) {
        var older = new Command.Forget(List.of(KeptRecords.fence(fence)), 0);
        var _ = steps.propose(older, Principal.CLUSTER, _ -> {});
      }
    }
    return false;
  }
}
