package io.concordkv.node.members;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.node.api.Reply;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.requests.NodeFrames;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The gate for upgrades: refuses a [ClusterFeature] until the cluster is finalized at its level.
/// It also collects the levels of the other members, for [ClusterUpgrade] and for its errors. On
/// the loop.
///
/// A request for a feature above the baseline takes these steps:
/// 1. This member catches up with shard 1, because it may not have applied the finalization.
/// 2. If a member holds the upgrade, the request fails with `UPGRADE_NOT_FINALIZED`.
/// 3. Otherwise it waits for the automatic finalization. If none comes, it fails with
///    `MEMBERS_TOO_OLD`, which names the members that are older or silent.
public final class FeatureLevels {
  /// A member's response is valid for this time: the member may restart with another release.
  private static final Duration VALID = Duration.ofSeconds(2);

  /// Time limit for the automatic finalization. The error must arrive before a client's default
  /// deadline of 5 s.
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private static final int MAX_WAITING = 10_000;

  private final Clock clock;
  private final long self;
  private final Supplier<ShardContext> cluster;
  private final Transport transport;
  private final boolean autoFinalize;
  private final boolean founder;

  /// The last response of each other member. Entries older than [#VALID] do not count.
  private final TreeMap<Long, Confirmed> confirmed = new TreeMap<>();

  /// The requests in step 3, the oldest first.
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();

  private record Confirmed(NodeFrames.FeatureLevel told, long nanos) {}

  private record Waiting(
      ClusterFeature feature, long endNanos, Runnable task, Consumer<ConcordException> failed) {}

  /// @param cluster the default shard, whose members are all nodes
  /// @param autoFinalize whether this member lets the cluster finalize an upgrade by itself
  /// @param founder see [MemberIdentity#isFounderSinceFinalization]
  public FeatureLevels(
      Clock clock,
      long self,
      Supplier<ShardContext> cluster,
      Transport transport,
      boolean autoFinalize,
      boolean founder) {
    this.autoFinalize = autoFinalize;
    this.founder = founder;
    this.clock = clock;
    this.self = self;
    this.cluster = cluster;
    this.transport = transport;
  }

  private ShardStateMachine state() {
    return cluster.get().state();
  }

  /// Whether the cluster has finalized an upgrade to a release with `feature`. Until then, code
  /// outside the log must write the previous format. A true result stays valid, so it may be passed
  /// to other threads. After a start, it can be false until the log is replayed.
  public boolean isFinalized(ClusterFeature feature) {
    return state().tables().baseline().level() >= feature.max(ClusterFeature.FINALIZATION).level();
  }

  /// Whether this member belongs to a new cluster, which has yet to store its first level.
  public boolean isFounding() {
    // An older release can run on directories that this one has restored or created.
    return founder
        && !isFinalized(ClusterFeature.FINALIZATION)
        && !state().tables().histories().ids().isFromBeforeFinalization();
  }

  /// A new cluster gets its ids before its first level, so that no client sees it without them.
  private boolean allows(ClusterFeature feature) {
    return feature.level() <= state().tables().baseline().level()
        || (feature == ClusterFeature.HISTORIES && isFounding());
  }

  /// Whether this member keeps the cluster from finalizing the current upgrade by itself.
  private boolean holds() {
    return !autoFinalize && !isFounding() && !isFinalized(ClusterFeature.NEWEST);
  }

  /// Whether any member is known to hold the upgrade.
  boolean isHeld() {
    return holds()
        || state().members().stream()
            .map(this::told)
            .anyMatch(told -> told != null && told.holds());
  }

  /// Runs `task` if the cluster may use `feature`, and otherwise `failed`.
  public void await(ClusterFeature feature, Runnable task, Consumer<ConcordException> failed) {
    if (allows(feature)) {
      task.run();
    } else {
      cluster
          .get()
          .reads()
          .await(Reply.from(_ -> {}, failed), () -> enqueue(feature, task, failed));
    }
  }

  private void enqueue(ClusterFeature feature, Runnable task, Consumer<ConcordException> failed) {
    if (allows(feature)) {
      task.run();
    } else if (isHeld()) {
      failed.accept(new ConcordException(ErrorCode.UPGRADE_NOT_FINALIZED));
    } else if (waiting.size() == MAX_WAITING) {
      failed.accept(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    } else {
      waiting.add(new Waiting(feature, clock.nanos() + PATIENCE.toNanos(), task, failed));
    }
  }

  /// Returns the valid response of `member`, or null if it is silent.
  NodeFrames.@Nullable FeatureLevel told(Member member) {
    return toldSince(member.id(), clock.nanos() - VALID.toNanos());
  }

  /// Returns the last response of `member`, or null if none came since `nanos`.
  NodeFrames.@Nullable FeatureLevel toldSince(long member, long nanos) {
    if (member == self) {
      return new NodeFrames.FeatureLevel(
          ClusterFeature.NEWEST.level(), true, ClusterFeature.FORMAT_VERSION, holds());
    }
    var response = confirmed.get(member);
    return response == null || response.nanos - nanos < 0 ? null : response.told;
  }

  /// Asks the members whose last response is older than `nanos` for their levels.
  void askSince(long nanos) {
    state().members().stream()
        .filter(member -> toldSince(member.id(), nanos) == null)
        .forEach(member -> transport.send(member.id(), NodeFrames.featureLevel(false, holds())));
  }

  public void receive(long from, NodeFrames.FeatureLevel told) {
    if (!told.reply()) {
      transport.send(from, NodeFrames.featureLevel(true, holds()));
    } else {
      confirmed.put(from, new Confirmed(told, clock.nanos()));
      release();
    }
  }

  /// Keeps the levels of the members current during an upgrade, and fails the late requests.
  public void sweep() {
    long now = clock.nanos();
    if (!isFinalized(ClusterFeature.NEWEST)) {
      askSince(now - VALID.toNanos() / 2);
    }
    release();
    while (!waiting.isEmpty() && now - waiting.getFirst().endNanos > 0) {
      waiting.remove().failed.accept(refusal());
    }
  }

  /// Returns the error that names the members which prevent the finalization.
  private ConcordException refusal() {
    var code = ErrorCode.MEMBERS_TOO_OLD;
    var text = new StringJoiner(", and ", code.message() + ": ", "").setEmptyValue(code.message());
    for (var member : state().members()) {
      var told = told(member);
      if (told == null || told.level() < ClusterFeature.NEWEST.level()) {
        text.add(
            "member "
                + name(member)
                + (told == null ? " did not respond" : " runs an older release"));
      }
    }
    return new ConcordException(code, text.toString());
  }

  /// The name of a member, or its id in hexadecimal digits if it has never run.
  static String name(Member member) {
    return member.started() ? member.name() : Long.toHexString(member.id());
  }

  /// Ends the waiting requests that a finalization or a hold has decided.
  public void release() {
    if (waiting.isEmpty()) {
      return;
    }
    boolean held = isHeld();
    Predicate<Waiting> isDecided = each -> held || allows(each.feature);
    var decided = waiting.stream().filter(isDecided).toList();
    waiting.removeIf(isDecided);
    decided.forEach(each -> enqueue(each.feature, each.task, each.failed));
  }

  /// Fails all waiting requests, because this node stops.
  public void close() {
    while (!waiting.isEmpty()) {
      waiting.remove().failed.accept(new ConcordException(ErrorCode.STOPPED));
    }
  }
}
