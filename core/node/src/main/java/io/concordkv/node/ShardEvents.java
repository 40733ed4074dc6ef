package io.concordkv.node;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Scheduler;
import io.concordkv.mvcc.Outcome;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.requests.ShardComponents;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.shard.ShardListener;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import io.concordkv.raft.Role;
import io.concordkv.txn.StepResult;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Passes the events of the shard on to its components and its node. On the loop.
final class ShardEvents implements ShardListener {
  /// Follows the members and the shard map of the default shard, which concern the whole node.
  interface Observer {
    Observer NONE = new Observer() {};

    /// @param removed the removed members that are no longer needed
    default void membersChanged(List<Member> members, List<Long> removed) {}

    default void shardMapChanged() {}
  }

  private final Scheduler loop;
  private final ShardSite site;
  private final MemberIdentity identity;
  private final ReadinessListeners readiness;
  private final Observer observer;

  /// The shard's state, or null until the shard is assembled.
  private @Nullable ShardStateMachine state;

  /// Its waiting writes, or null until then.
  private @Nullable PendingWrites writes;

  /// Its components. There are none until then.
  private ShardComponents components = new ShardComponents();

  private Consumer<CorruptionError> damaged =
      damage -> {
        throw damage;
      };

  /// The last known leader and term.
  private KnownLeader leadership = KnownLeader.UNKNOWN;

  private boolean stopped;

  ShardEvents(
      Scheduler loop,
      ShardSite site,
      MemberIdentity identity,
      ReadinessListeners readiness,
      Observer observer) {
    this.loop = loop;
    this.site = site;
    this.identity = identity;
    this.readiness = readiness;
    this.observer = observer;
  }

  /// Events go to these parts from here on, beginning with the present members. While the log is
  /// replayed at the start, no request waits for a result.
  ///
  /// @param damaged begins the repair of the state
  void connect(ShardContext shard, ShardComponents components, Consumer<CorruptionError> damaged) {
    state = shard.state();
    writes = shard.writes();
    this.components = components;
    this.damaged = damaged;
    membersChanged();
  }

  /// The last known leader.
  KnownLeader leadership() {
    return leadership;
  }

  /// No later change of the leader is passed on.
  void stop() {
    stopped = true;
  }

  @Override
  public boolean awaits(RequestId request) {
    return writes != null && writes.awaits(request);
  }

  @Override
  public long reserveAnswer(RequestId request, long bytes) {
    return writes == null ? 0 : writes.reserveAnswer(request, bytes);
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
      readiness.tellReady();
    }
  }

  @Override
  public void damaged(CorruptionError damage) {
    damaged.accept(damage);
  }

  @Override
  public void membersChanged() {
    if (state == null) {
      return;
    }
    var known = state.members();
    var current = known.isEmpty() && site.isDefault() ? identity.first() : known;
    observer.membersChanged(current, state.releasedMembers());
    // A replica of a keyspace has no vote before its group adds it, and after its removal.
    var absent = site.isDefault() || known.isEmpty() ? readiness.memberType() : MemberType.LEARNER;
    readiness.follow(current, identity.member(), absent);
  }

  @Override
  public void shardMapChanged() {
    observer.shardMapChanged();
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
    loop.post(() -> {
      if (!stopped) {
        leadership = new KnownLeader(role, term, leader);
        components.lead(leadership);
      }
    });
  }
}
