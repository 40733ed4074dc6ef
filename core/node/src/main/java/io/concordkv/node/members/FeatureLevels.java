package io.concordkv.node.members;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.requests.NodeFrames;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Holds back the commands of a [ClusterFeature] until every member has confirmed that it knows the
/// feature. An older member would stop at such a command.
///
/// The node that sends the command asks all members, since the leader may itself run an older
/// release. After the first such command, the stored state keeps older releases away.
public final class FeatureLevels {
  /// A confirmation is valid for this time: the member may restart with another release.
  private static final Duration VALID = Duration.ofSeconds(2);

  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /// Time for which a change waits that can do without the level.
  private static final Duration SHORT_PATIENCE = Duration.ofSeconds(1);

  private static final int MAX_WAITING = 1000;

  private final Clock clock;
  private final long self;
  private final Supplier<ShardStateMachine> shard;
  private final Transport transport;
  private final TreeMap<Long, Confirmed> confirmed = new TreeMap<>();
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();

  private record Confirmed(int level, long nanos) {}

  private record Waiting(
      ClusterFeature feature, long endNanos, Runnable task, Consumer<ConcordException> failed) {}

  /// @param shard the default shard, whose members are all nodes
  public FeatureLevels(
      Clock clock, long self, Supplier<ShardStateMachine> shard, Transport transport) {
    this.clock = clock;
    this.self = self;
    this.shard = shard;
    this.transport = transport;
  }

  /// Runs `task` when all members know `feature`, or `failed` if one does not confirm it in time.
  /// On the loop.
  public void await(ClusterFeature feature, Runnable task, Consumer<ConcordException> failed) {
    await(feature, PATIENCE, task, failed);
  }

  /// Tells `then` whether all members know `feature`; false if one does not confirm it soon. For
  /// changes that can do without it. On the loop.
  public void check(ClusterFeature feature, Consumer<Boolean> then) {
    await(feature, SHORT_PATIENCE, () -> then.accept(true), _ -> then.accept(false));
  }

  /// As [#check], but silent members do not count. For a command that must work without them. An
  /// older one stops at it after its return, until it is upgraded.
  public void checkAnswering(ClusterFeature feature, Consumer<Boolean> then) {
    check(
        feature,
        all -> then.accept(all || unconfirmed(feature).stream().noneMatch(confirmed::containsKey)));
  }

  private void await(
      ClusterFeature feature, Duration patience, Runnable task, Consumer<ConcordException> failed) {
    if (unconfirmed(feature).isEmpty()) {
      task.run();
    } else if (waiting.size() == MAX_WAITING) {
      failed.accept(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    } else {
      waiting.add(new Waiting(feature, clock.nanos() + patience.toNanos(), task, failed));
      ask();
    }
  }

  /// The members that have not confirmed `feature`. None if the cluster uses it already.
  private List<Long> unconfirmed(ClusterFeature feature) {
    // Both came with one release. So a standby can grant leases after a failover without all
    // members.
    boolean implied =
        feature == ClusterFeature.GROWING_SHARDS
            && shard.get().tables().uses(ClusterFeature.JOURNALS);
    // The trial copy of a restore may be the first keyspace, and must not need all members.
    implied |=
        feature.level() < ClusterFeature.HISTORIES.level()
            && shard.get().copies().sink().isRestoring()
            && shard.get().tables().uses(ClusterFeature.HISTORIES);
    if (implied || !feature.needsConfirmation() || shard.get().tables().uses(feature)) {
      return List.of();
    }
    long now = clock.nanos();
    confirmed.values().removeIf(each -> now - each.nanos > VALID.toNanos());
    return shard.get().members().stream()
        .map(Member::id)
        .filter(member -> member != self && !knows(member, feature.level()))
        .toList();
  }

  private boolean knows(long member, int level) {
    var told = confirmed.get(member);
    return told != null && told.level >= level;
  }

  private void ask() {
    waiting.stream()
        .map(Waiting::feature)
        .reduce(ClusterFeature::max)
        .ifPresent(feature ->
            unconfirmed(feature)
                .forEach(member -> transport.send(member, NodeFrames.featureLevel(false))));
  }

  public void receive(long from, NodeFrames.FeatureLevel told) {
    if (!told.reply()) {
      transport.send(from, NodeFrames.featureLevel(true));
    } else {
      confirmed.put(from, new Confirmed(told.level(), clock.nanos()));
      release();
    }
  }

  public void sweep() {
    if (waiting.isEmpty()) {
      return;
    }
    release();
    ask();
    long now = clock.nanos();
    var late = waiting.stream().filter(each -> now - each.endNanos > 0).toList();
    waiting.removeAll(late);
    late.forEach(each -> each.failed.accept(new ConcordException(ErrorCode.MEMBERS_TOO_OLD)));
  }

  /// Fails everything that waits, because this node stops.
  public void close() {
    var all = new ArrayList<>(waiting);
    waiting.clear();
    all.forEach(each -> each.failed.accept(new ConcordException(ErrorCode.STOPPED)));
  }

  private void release() {
    var ready = waiting.stream().filter(each -> unconfirmed(each.feature).isEmpty()).toList();
    waiting.removeAll(ready);
    ready.forEach(each -> each.task.run());
  }
}
