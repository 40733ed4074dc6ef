package io.concordkv.node;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Scheduler;
import io.concordkv.mvcc.Outcome;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.shard.ShardListener;
import io.concordkv.raft.Role;
import io.concordkv.txn.StepResult;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Passes the events of the shard on to the parts of its node. On the loop.
final class ShardEvents implements ShardListener {
  private final Scheduler loop;
  private final Runnable membersChanged;
  private final Runnable writeSettled;
  private final Consumer<KnownLeader> leaderChanged;
  private @Nullable PendingWrites writes;
  private Consumer<CorruptionError> damaged =
      damage -> {
        throw damage;
      };

  ShardEvents(
      Scheduler loop,
      Runnable membersChanged,
      Runnable writeSettled,
      Consumer<KnownLeader> leaderChanged) {
    this.loop = loop;
    this.membersChanged = membersChanged;
    this.writeSettled = writeSettled;
    this.leaderChanged = leaderChanged;
  }

  /// Results of writes go to `writes` from here on. While the log is replayed at the start, no
  /// request waits for a result.
  ///
  /// @param damaged begins the repair of the state
  void connect(PendingWrites writes, Consumer<CorruptionError> damaged) {
    this.writes = writes;
    this.damaged = damaged;
  }

  @Override
  public boolean awaits(RequestId request) {
    return writes != null && writes.awaits(request);
  }

  @Override
  public void applied(RequestId request, Outcome outcome) {
    if (writes != null) {
      writes.applied(request, outcome);
    }
  }

  @Override
  public void executed(RequestId request) {
    if (writes != null) {
      writes.executed(request);
    }
  }

  @Override
  public void applied(RequestId request, StepResult result) {
    if (writes != null) {
      writes.steps().applied(request, result);
    }
  }

  @Override
  public void settled(RequestId request, @Nullable ErrorCode refused) {
    if (writes != null) {
      writes.settled(request, refused);
      writeSettled.run();
    }
  }

  @Override
  public void damaged(CorruptionError damage) {
    damaged.accept(damage);
  }

  @Override
  public void membersChanged() {
    membersChanged.run();
  }

  @Override
  public void shardMapChanged() {
    membersChanged.run();
  }

  @Override
  public void restored() {
    if (writes != null) {
      writes.restored();
    }
  }

  /// The replica may call this while the node is still being built, so the loop runs it later.
  @Override
  public void lead(Role role, long term, long leader) {
    loop.post(() -> leaderChanged.accept(new KnownLeader(role, term, leader)));
  }
}
