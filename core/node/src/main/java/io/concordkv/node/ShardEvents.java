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
import io.concordkv.node.shard.ShardListener;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import io.concordkv.raft.Role;
import io.concordkv.txn.StepResult;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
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

  /// The receivers of events that are built from the state, and so after its listener.
  ///
  /// @param damaged begins the repair of the state
  record Targets(
      ShardStateMachine state, PendingWrites writes, Consumer<CorruptionError> damaged) {}

  private final Scheduler loop;
  private final ShardSite site;
  private final MemberIdentity identity;
  private final ReadinessListeners readiness;
  private final Observer observer;

  private final ShardComponents components;
  private final Supplier<Targets> targets;

  /// The last known leader and term.
  private KnownLeader leadership = KnownLeader.UNKNOWN;

  private boolean stopped;

  ShardEvents(
      Scheduler loop,
      ShardSite site,
      MemberIdentity identity,
      ReadinessListeners readiness,
      Observer observer,
      ShardComponents components,
      Supplier<Targets> targets) {
    this.components = components;
    this.targets = targets;
    this.loop = loop;
    this.site = site;
    this.identity = identity;
    this.readiness = readiness;
    this.observer = observer;
  }

  private PendingWrites writes() {
    return targets.get().writes();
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
    return writes().awaits(request);
  }

  @Override
  public long reserveAnswer(RequestId request, long bytes) {
    return writes().reserveAnswer(request, bytes);
  }

  @Override
  public void applied(RequestId request, Outcome outcome) {
    writes().applied(request, outcome);
  }

  @Override
  public void executed(RequestId request) {
    writes().executed(request);
  }

  @Override
  public void applied(RequestId request, StepResult result) {
    writes().steps().applied(request, result);
  }

  @Override
  public void settled(RequestId request, @Nullable ErrorCode refused) {
    writes().settled(request, refused);
    readiness.tellReady();
  }

  @Override
  public void damaged(CorruptionError damage) {
    targets.get().damaged().accept(damage);
  }

  @Override
  public void membersChanged() {
    var state = targets.get().state();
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
    writes().restored();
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
