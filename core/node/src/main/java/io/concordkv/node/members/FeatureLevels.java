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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Holds back the commands of a [ClusterFeature] until every member has confirmed that it knows the
/// feature. An older member would stop at such a command.
///
/// The node that sends the command asks all members, since the leader may itself run an older
/// release. After the first such command, the stored state keeps older releases away.
///
/// A member can also hold an upgrade. Features that the previous release does not know are then
/// refused, until [ClusterUpgrade] has finalized the upgrade. One such member is enough.
public final class FeatureLevels {
  /// A confirmation is valid for this time: the member may restart with another release.
  private static final Duration VALID = Duration.ofSeconds(2);

  /// Time limit for the confirmations. The error must arrive before a client's default deadline of
  /// 5 s.
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  /// Time for which a change waits that can do without the level.
  private static final Duration SHORT_PATIENCE = Duration.ofSeconds(1);

  private static final int MAX_WAITING = 1000;

  private final Clock clock;
  private final long self;
  private final Supplier<ShardStateMachine> shard;
  private final Transport transport;
  private final boolean autoFinalize;
  private final boolean founder;
  private final TreeMap<Long, Confirmed> confirmed = new TreeMap<>();
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();

  private record Confirmed(NodeFrames.FeatureLevel told, long nanos) {}

  private record Waiting(
      ClusterFeature feature, long endNanos, Runnable task, Consumer<ConcordException> failed) {}

  /// @param shard the default shard, whose members are all nodes
  /// @param autoFinalize false: this member holds upgrades
  /// @param founder see [MemberIdentity#isFounderSinceFinalization]
  public FeatureLevels(
      Clock clock,
      long self,
      Supplier<ShardStateMachine> shard,
      Transport transport,
      boolean autoFinalize,
      boolean founder) {
    this.autoFinalize = autoFinalize;
    this.founder = founder;
    this.clock = clock;
    this.self = self;
    this.shard = shard;
    this.transport = transport;
  }

  /// Whether the cluster has finalized an upgrade to a release with `feature`. Until then, code
  /// outside the log must write the previous format. A true answer stays valid, so it may be passed
  /// to other threads. After a start, it can be false until the log is replayed. On the loop.
  public boolean isFinalized(ClusterFeature feature) {
    var baseline = shard.get().tables().baseline();
    return baseline.level() >= feature.max(ClusterFeature.FINALIZATION).level();
  }

  /// Whether a command with `feature` can be sent now, and takes no rollback away.
  public boolean isAvailable(ClusterFeature feature) {
    return isFinalized(feature) || (isFounding() && unconfirmed(feature).isEmpty());
  }

  /// Whether this member belongs to a new cluster, which has yet to store its first level.
  public boolean isFounding() {
    // An older release can run on directories that this one has restored or created.
    return founder
        && !isFinalized(ClusterFeature.FINALIZATION)
        && !shard.get().tables().histories().ids().isFromBeforeFinalization();
  }

  /// Whether this member keeps the cluster from finalizing the present upgrade by itself.
  boolean holds() {
    return !autoFinalize && !isFounding() && !isFinalized(ClusterFeature.NEWEST);
  }

  /// Whether `feature` would prevent a rollback, and a member is known to hold the upgrade.
  private boolean isHeld(ClusterFeature feature) {
    if (feature.level() <= shard.get().tables().baseline().level()) {
      return false;
    }
    expire();
    return holds() || confirmed.values().stream().anyMatch(each -> each.told.holds());
  }

  /// Runs `task` when all members know `feature`, or `failed` if one holds the upgrade or does not
  /// confirm the feature in time. On the loop.
  public void await(ClusterFeature feature, Runnable task, Consumer<ConcordException> failed) {
    await(feature, PATIENCE, task, failed);
  }

  /// Tells `then` whether all members know `feature`; false if one holds the upgrade or does not
  /// confirm it soon. For changes that can do without it. On the loop.
  public void check(ClusterFeature feature, Consumer<Boolean> then) {
    await(feature, SHORT_PATIENCE, () -> then.accept(true), _ -> then.accept(false));
  }

  /// As [#check], but silent members do not count. For a command that must work without them. An
  /// older one stops at it after its return, until it is upgraded.
  ///
  /// A held feature counts as known. Its command is then refused with the remedy, whereas a
  /// fallback would outlast the upgrade.
  public void checkAnswering(ClusterFeature feature, Consumer<Boolean> then) {
    check(
        feature,
        all ->
            then.accept(
                all
                    || isHeld(feature)
                    || unconfirmed(feature).stream().noneMatch(confirmed::containsKey)));
  }

  private void await(
      ClusterFeature feature, Duration patience, Runnable task, Consumer<ConcordException> failed) {
    if (isHeld(feature)) {
      failed.accept(new ConcordException(ErrorCode.UPGRADE_NOT_FINALIZED));
    } else if (unconfirmed(feature).isEmpty()) {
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
            && shard.get().copies().destination().isRestoring()
            && shard.get().tables().uses(ClusterFeature.HISTORIES);
    if (implied || !feature.needsConfirmation() || shard.get().tables().uses(feature)) {
      return List.of();
    }
    expire();
    return shard.get().members().stream()
        .map(Member::id)
        .filter(member -> member != self && !knows(member, feature.level()))
        .toList();
  }

  private void expire() {
    long now = clock.nanos();
    confirmed.values().removeIf(each -> now - each.nanos > VALID.toNanos());
  }

  private boolean knows(long member, int level) {
    var answer = confirmed.get(member);
    return answer != null && answer.told.level() >= level;
  }

  /// Asks `member` for its level, and returns its last answer; null if none came since `nanos`.
  NodeFrames.@Nullable FeatureLevel toldSince(long member, long nanos) {
    if (member == self) {
      return new NodeFrames.FeatureLevel(
          ClusterFeature.NEWEST.level(), true, ClusterFeature.FORMAT_VERSION, holds());
    }
    transport.send(member, NodeFrames.featureLevel(false));
    var answer = confirmed.get(member);
    return answer == null || answer.nanos - nanos < 0 ? null : answer.told;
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
      transport.send(from, NodeFrames.featureLevel(true, holds()));
    } else {
      confirmed.put(from, new Confirmed(told, clock.nanos()));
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
    late.forEach(each -> each.failed.accept(refusal(each.feature)));
  }

  /// Returns the error that names the members which have not confirmed `feature`.
  private ConcordException refusal(ClusterFeature feature) {
    var missing = unconfirmed(feature);
    var names =
        shard.get().members().stream()
            .filter(member -> missing.contains(member.id()))
            .map(member ->
                "member "
                    + (member.started() ? member.name() : Long.toHexString(member.id()))
                    + (confirmed.containsKey(member.id())
                        ? " runs an older release"
                        : " did not respond"))
            .collect(Collectors.joining(", and "));
    var code = ErrorCode.MEMBERS_TOO_OLD;
    return new ConcordException(code, code.message() + (names.isEmpty() ? "" : ": " + names));
  }

  /// Fails everything that waits, because this node stops.
  public void close() {
    var all = new ArrayList<>(waiting);
    waiting.clear();
    all.forEach(each -> each.failed.accept(new ConcordException(ErrorCode.STOPPED)));
  }

  private void release() {
    var held = waiting.stream().filter(each -> isHeld(each.feature)).toList();
    waiting.removeAll(held);
    held.forEach(each -> each.failed.accept(new ConcordException(ErrorCode.UPGRADE_NOT_FINALIZED)));
    var ready = waiting.stream().filter(each -> unconfirmed(each.feature).isEmpty()).toList();
    waiting.removeAll(ready);
    ready.forEach(each -> each.task.run());
  }
}
