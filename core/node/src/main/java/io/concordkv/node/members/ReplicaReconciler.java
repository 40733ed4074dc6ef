package io.concordkv.node.members;

import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Env;
import io.concordkv.base.metrics.Measure;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.requests.NodeFrames;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import io.concordkv.raft.SiteLayout;
import io.concordkv.replica.Replica;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Makes the members of a shard equal to its placement, on the leader of the shard. It stores no
/// plan: once a second it performs the first step that applies.
///
/// 1. A learner has caught up: it replaces a surplus member in one change. Without a surplus member
///    it becomes a voter.
/// 2. A node of the placement is not a member: add it as a learner.
/// 3. A surplus member exists, and no node is missing: remove it.
/// 4. A step would remove the leader: transfer leadership first.
/// 5. The members are those of the placement, and it needs a witness: add the witness.
///
/// Silent members leave first. A member is only removed if a majority of the others is connected. A
/// node that leaves the cluster counts as silent, although it may still run. With several
/// datacenters, so does a member that misses the [RollCall].
///
/// A removed member deletes its replica on request and reports the term of its tombstone. Messages
/// of the old replica may still be on their way, so a node returns only in a later term than that.
/// It also never returns in a term in which this leader has told it to delete its replica: a
/// delayed request could then delete the new one.
public final class ReplicaReconciler {
  private static final Duration PERIOD = Duration.ofSeconds(1);

  /// Time for which a node must have been connected before a step needs it.
  private static final Duration STEADY = Duration.ofSeconds(5);

  /// Time for the open calls of a leaving replica. It forwards new calls as soon as it is outside
  /// the placement and does not lead.
  private static final Duration GRACE = Duration.ofSeconds(2);

  private final Env env;
  private final Clock clock;
  private final long group;
  private final long self;
  private final ShardStateMachine shard;
  private final Replica replica;
  private final RollCall rollCall;
  private final PendingWrites writes;
  private final Transport transport;

  private final TreeMap<Long, Long> connectedSinceNanos = new TreeMap<>();

  /// The terms of the tombstones that removed members reported to this leader.
  private final TreeMap<Long, Long> tombstones = new TreeMap<>();

  /// The nodes that this leader has told to delete their replica.
  private final TreeSet<Long> dismissed = new TreeSet<>();

  /// The nodes that should have a replica.
  private List<Long> placement = List.of();

  /// The datacenters of the nodes.
  private SiteLayout layout = SiteLayout.NONE;

  /// The witness that belongs to the placement, or 0 if there is none.
  private long witness;

  /// Tells whether a node has left the cluster.
  private LongPredicate departed = _ -> false;

  /// The last known leader and term.
  private KnownLeader leadership = KnownLeader.UNKNOWN;

  /// Whether a change of members is in the log. At most one is.
  private boolean changing;

  /// Whether the members equalled the placement at the last step.
  private boolean settled;

  /// The time of the next step.
  private long nextNanos;

  /// The time of the last change of the placement or the leader.
  private long changedNanos;

  /// The number of attempts to transfer the leadership in this term.
  private int transfers;

  public ReplicaReconciler(
      Env env,
      long group,
      ShardStateMachine shard,
      Replica replica,
      PendingWrites writes,
      Transport transport) {
    this.env = env;
    clock = env.clock();
    this.group = group;
    this.shard = shard;
    this.replica = replica;
    rollCall = new RollCall(replica);
    this.writes = writes;
    this.transport = transport;
    self = replica.status().id();
    nextNanos = clock.nanos();
  }

  /// Sets the nodes that should have a replica.
  ///
  /// @param departed whether a node was removed from the cluster, or is being replaced
  public void place(List<Long> nodes, LongPredicate departed) {
    this.departed = departed;
    if (!placement.equals(nodes)) {
      settled = false;
      changedNanos = clock.nanos();
    }
    placement = nodes;
    replica.leaving(!nodes.isEmpty() && !nodes.contains(self));
  }

  /// Takes the witness and the datacenters of this shard from `map`.
  void locate(ShardMap map) {
    var descriptor = map.shard(group);
    if (descriptor == null) {
      return;
    }
    long wanted = map.sites().witness(descriptor.placement());
    settled &= wanted == witness;
    witness = wanted;
    var next = map.sites().layout(descriptor, self);
    if (!next.equals(layout)) {
      layout = next;
      replica.locate(next);
    }
  }

  private boolean belongs(Member member) {
    return member.id() == witness || placement.contains(member.id());
  }

  public void lead(KnownLeader now) {
    if (now.term() != leadership.term()) {
      tombstones.clear();
      dismissed.clear();
      transfers = 0;
    }
    rollCall.end();
    leadership = now;
    changedNanos = clock.nanos();
    settled = false;
  }

  /// Handles a node's response about the removal of its replica.
  ///
  /// @param term the term of its tombstone, or 0 if it has a replica or never had one
  public void removed(long from, long term) {
    if (!leadership.here() || !shard.releasedMembers().contains(from)) {
      return;
    }
    if (term > 0) {
      tombstones.put(from, term);
    } else if (!tombstones.containsKey(from)) {
      dismissed.add(from);
      transport.send(from, NodeFrames.removeReplica(group, leadership.term(), true));
    }
  }

  public void sweep() {
    long now = clock.nanos();
    if (!leadership.here() || now - nextNanos < 0) {
      return;
    }
    nextNanos = now + PERIOD.toNanos();
    connectedSinceNanos.keySet().removeIf(node -> !isConnected(node));
    // The tombstone of a replica that has returned says nothing about its next removal.
    tombstones.keySet().removeIf(node -> shard.member(node) != null);
    placement.forEach(node -> noteConnection(node, now));
    shard.members().forEach(member -> noteConnection(member.id(), now));
    for (long node : unconfirmed()) {
      transport.send(node, NodeFrames.removeReplica(group, leadership.term(), false));
    }
    var step = changing ? null : next();
    // A silent node is asked again when it returns.
    settled =
        isComplete()
            && shard.neededMembers().isEmpty()
            && unconfirmed().stream().noneMatch(this::isConnected);
    if (step != null) {
      perform(step);
    }
  }

  private boolean isConnected(long node) {
    return transport.connected(node) && !departed.test(node);
  }

  private void noteConnection(long node, long now) {
    if (isConnected(node)) {
      connectedSinceNanos.putIfAbsent(node, now);
    }
  }

  private boolean isComplete() {
    var members = shard.members();
    return members.size() == placement.size() + (witness == 0 ? 0 : 1)
        && members.stream().allMatch(member -> !member.learner() && belongs(member));
  }

  /// Whether this member has no step to perform until the placement or the leader changes.
  boolean isSettled() {
    return settled || !leadership.here();
  }

  private List<Long> unconfirmed() {
    return shard.releasedMembers().stream().filter(node -> !tombstones.containsKey(node)).toList();
  }

  private void perform(Command.Membership step) {
    if (removes(step, self)) {
      transfer();
      return;
    }
    if (step instanceof Command.AddMember(var node, _, _) && !mayReturn(node)) {
      transfer();
      return;
    }
    if (clock.nanos() - changedNanos < GRACE.toNanos() && removesServingMember(step)) {
      return;
    }
    rollCall.end();
    count(kind(step));
    changing = true;
    // The next period tries again after a refusal.
    writes.submitAsLeader(step, () -> changing = false, _ -> changing = false);
  }

  private boolean removesServingMember(Command.Membership step) {
    return shard.members().stream()
        .anyMatch(member ->
            member.type() == MemberType.VOTER
                && removes(step, member.id())
                && isConnected(member.id()));
  }

  private void count(String step) {
    env.reached("reconciler/" + step);
    env.measure(Measure.REPLICA_STEP, step, 1);
  }

  private static String kind(Command.Membership step) {
    return switch (step) {
      case Command.AddMember _ -> "add";
      case Command.PromoteMember _ -> "promote";
      case Command.ReplaceMembers _ -> "replace";
      default -> "remove";
    };
  }

  private static boolean removes(Command.Membership step, long node) {
    return switch (step) {
      case Command.RemoveMember(var member) -> member == node;
      case Command.ReplaceMembers(var successions) ->
          successions.stream().anyMatch(each -> each.member() == node);
      default -> false;
    };
  }

  /// Whether all messages to and from an earlier replica of the node are of earlier terms.
  private boolean mayReturn(long node) {
    long term = tombstones.getOrDefault(node, 0L);
    return term < leadership.term() && !dismissed.contains(node);
  }

  /// Ends the term of this leader, if possible in favour of another one.
  private void transfer() {
    count("transfer");
    var others =
        shard.members().stream()
            .filter(member -> member.id() != self && member.type() == MemberType.VOTER)
            .toList();
    if (others.isEmpty()) {
      replica.beginTerm();
    }
    var heirs = others.stream().filter(member -> isSteady(member.id())).toList();
    if (!heirs.isEmpty()) {
      // A connected member may be unable to lead, so each attempt takes another one.
      replica.transferLeadership(heirs.get(Math.floorMod(transfers++, heirs.size())).id());
    }
  }

  private boolean isSteady(long node) {
    var since = connectedSinceNanos.get(node);
    return node == self || (since != null && clock.nanos() - since >= STEADY.toNanos());
  }

  /// The next change of the members; null if none is possible or needed.
  private Command.@Nullable Membership next() {
    if (placement.isEmpty()) {
      return null;
    }
    boolean stretched =
        !layout.remote().isEmpty() || shard.members().stream().anyMatch(Member::witness);
    if (!stretched || shard.members().stream().allMatch(this::belongs)) {
      rollCall.end();
    } else if (!rollCall.isRunning(clock.nanos())) {
      return null;
    }
    var surplus =
        shard.members().stream()
            .filter(member -> !belongs(member))
            // Silent members leave first, and this leader last.
            .sorted(
                Comparator.comparing((Member member) -> member.id() == self)
                    .thenComparing(
                        member -> isConnected(member.id()) && !rollCall.misses(member.id()))
                    .thenComparing(member -> !member.witness()))
            .toList();
    for (var member : shard.members()) {
      if (member.learner()) {
        return !placement.contains(member.id())
            ? new Command.RemoveMember(member.id())
            : isSteady(member.id()) ? promote(member, surplus) : null;
      }
    }
    boolean complete = true;
    for (long node : placement) {
      if (shard.member(node) == null) {
        complete = false;
        if (mayJoin(node) && isSteady(node)) {
          return new Command.AddMember(node, List.of(), MemberType.LEARNER);
        }
      }
    }
    if (complete && surplus.isEmpty()) {
      // The number of voters is even, so a witness does not enlarge the majority.
      boolean due =
          witness != 0 && shard.member(witness) == null && mayJoin(witness) && isConnected(witness);
      return due ? new Command.AddMember(witness, List.of(), MemberType.WITNESS) : null;
    }
    return complete && hasQuorumWithout(surplus.getFirst(), null)
        ? new Command.RemoveMember(surplus.getFirst().id())
        : null;
  }

  private boolean mayJoin(long node) {
    return !shard.wasRemoved(node) || tombstones.containsKey(node);
  }

  /// Whether a majority is connected after the removal of a member.
  ///
  /// @param successor the learner that gets a vote in the same change
  private boolean hasQuorumWithout(Member leaving, @Nullable Member successor) {
    var voters =
        shard.members().stream()
            .filter(member -> !member.learner() || member.equals(successor))
            .filter(member -> !member.equals(leaving))
            .toList();
    long steady =
        voters.stream()
            .filter(member -> isSteady(member.id()) && !rollCall.misses(member.id()))
            .count();
    return steady > voters.size() / 2;
  }

  private Command.Membership promote(Member learner, List<Member> surplus) {
    boolean alone =
        shard.members().stream().filter(member -> member.type() == MemberType.VOTER).count() == 1;
    for (var member : surplus) {
      // A leader without another voter first gets one, to which it can transfer leadership.
      if (!member.learner()
          && !(alone && member.id() == self)
          && hasQuorumWithout(member, learner)) {
        return new Command.ReplaceMembers(
            List.of(new Command.Succession(member.id(), learner.id(), List.of())));
      }
    }
    return new Command.PromoteMember(learner.id());
  }
}
