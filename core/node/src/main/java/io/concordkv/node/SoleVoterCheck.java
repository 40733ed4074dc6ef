package io.concordkv.node;

import io.concordkv.base.env.Env;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.placement.LoadReport;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.table.Member;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.Role;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Keeps a reverted data directory from electing itself where it is the only voter. On the loop.
///
/// Such a replica needs no vote, so Raft alone cannot tell it that its group has moved on.
/// 1. After a start, a linearizable read confirms the shard map and the members. The replicas of
///    all shards that existed by then are held.
/// 2. If a held replica is the only voter, this node asks the other members for their replicas.
/// 3. The hold ends when no other replica has applied more than this one has stored. A silent
///    member is awaited for [#PATIENCE], or without a limit if the map places the shard there.
///
/// The hold stays if the default shard has shown the revert, and no other replica has the missing
/// entries. The default shard itself is never held: its only voter may know no other member.
///
/// A held replica that its group has removed is deleted, since no leader will tell it again.
final class SoleVoterCheck {
  private static final Duration PATIENCE = Duration.ofSeconds(5);
  private static final Duration RETRY = Duration.ofMillis(200);
  private static final Duration LATE_RETRY = Duration.ofSeconds(2);

  private enum Hold {
    /// Since the start, the replica has known no leader and no other voter.
    ALONE,

    /// Other replicas have its writes.
    SHARED,

    /// It lacks writes for good, and that is logged.
    REPORTED
  }

  /// @param firstNanos the time of the member's first report
  private record Report(long firstNanos, Map<Long, LoadReport.Replica> byShard) {}

  private final Env env;
  private final long self;
  private final Transport transport;
  private final HostedShard cluster;
  private final Consumer<HostedShard> delete;
  private final TreeMap<Long, Hold> held = new TreeMap<>();

  /// The latest report of each other member. Only kept after a question.
  private final TreeMap<Long, Report> reports = new TreeMap<>();

  /// The id of the first shard that was created after the confirmation, or 0 if there is no
  /// confirmation yet.
  private long firstNewShard;

  /// Whether the linearizable read of the shard map has started and not failed.
  private boolean confirming;

  /// Whether the other members have been asked for their replicas.
  private boolean asked;

  /// The time of the first question.
  private long firstAskedNanos;

  /// The time of the last one.
  private long lastAskedNanos;

  SoleVoterCheck(
      Env env, long self, Transport transport, HostedShard cluster, Consumer<HostedShard> delete) {
    this.env = env;
    this.self = self;
    this.transport = transport;
    this.cluster = cluster;
    this.delete = delete;
  }

  /// A replica has opened, and has not ticked yet.
  void opened(HostedShard shard) {
    if (firstNewShard == 0 || shard.id() < firstNewShard) {
      held.put(shard.id(), Hold.ALONE);
      shard.replica().holdAsSoleVoter(true);
    }
  }

  void removed(long shard) {
    held.remove(shard);
  }

  /// Notes the frame if it is a report. Others handle it, too.
  void observe(long from, Frame frame) {
    if (asked && !held.isEmpty() && FrameKind.LOAD.matches(frame) && !frame.payload().isEmpty()) {
      var byShard = new TreeMap<Long, LoadReport.Replica>();
      LoadReport.read(frame.payload()).replicas().forEach(each -> byShard.put(each.shard(), each));
      var earlier = reports.get(from);
      reports.put(
          from, new Report(earlier == null ? env.clock().nanos() : earlier.firstNanos, byShard));
    }
  }

  /// @param due the shards that are not idle, which includes each without a leader
  void sweep(List<HostedShard> due) {
    if (firstNewShard == 0) {
      confirm();
      return;
    }
    for (var shard : due) {
      if (held.containsKey(shard.id()) && mayLead(shard)) {
        held.remove(shard.id());
        shard.replica().holdAsSoleVoter(false);
      }
    }
  }

  private void confirm() {
    if (!confirming && cluster.memberType() != MemberType.WITNESS) {
      confirming = true;
      cluster.await(
          Reply.<Boolean>ofCluster(_ -> {}, _ -> confirming = false),
          () -> firstNewShard = cluster.stateMachine().shardMap().nextShard());
    }
  }

  private boolean mayLead(HostedShard shard) {
    var status = shard.replica().status();
    if (status.role() == Role.LEADER || shard.id() >= firstNewShard) {
      return true;
    }
    boolean sole = List.copyOf(ReplicaLoad.voters(shard)).equals(List.of(self));
    if (!sole || status.leader() != 0) {
      held.put(shard.id(), Hold.SHARED);
    }
    var described = cluster.stateMachine().shardMap().shard(shard.id());
    var placed = described == null ? List.of(self) : described.placement();
    boolean mayBeRemoved = status.leader() == 0 && !placed.contains(self);
    if (!sole && !mayBeRemoved) {
      return false;
    }
    // After an unsafe recovery, the map may still name the lost members.
    boolean recovered = status.last().term() >= Command.Recover.SKIPPED_TERMS;
    boolean awaited = false;
    for (long member : others()) {
      var report = reports.get(member);
      var other = report == null ? null : report.byShard.get(shard.id());
      if (report == null) {
        awaited |= !asked || (placed.contains(member) && !recovered) || isPatient(firstAskedNanos);
      } else if (other != null && isAhead(other, status.last())) {
        awaited = true;
        held.put(shard.id(), Hold.SHARED);
        if (mayBeRemoved && other.leads() && !other.voters().contains(self)) {
          delete.accept(shard);
          return false;
        }
      } else {
        // A replica reports no term before it has opened, and while it waits for its first entry.
        awaited |= other != null && other.term() == 0 && isPatient(report.firstNanos);
      }
    }
    if (awaited || !sole) {
      ask();
      return false;
    }
    return !hasLostWrites(shard);
  }

  private boolean hasLostWrites(HostedShard shard) {
    if (held.get(shard.id()) == Hold.ALONE && cluster.replica().reverts() > 0) {
      held.put(shard.id(), Hold.REPORTED);
      cluster.parts.repair.note(
          ("damaged=LOG found=leader keyspace=%s problem=\"the reverted directory has the only replica of this"
                  + " keyspace, so it does not serve. Drop and restore the keyspace, or restart this member to accept its old state\"")
              .formatted(cluster.stateMachine().shardMap().nameOfShard(shard.id())));
    }
    return held.get(shard.id()) == Hold.REPORTED;
  }

  /// An unsafe recovery gives up entries on purpose, in a term that no other replica has seen.
  private static boolean isAhead(LoadReport.Replica other, LogPosition last) {
    return other.entries() > last.index() && other.term() >= last.term();
  }

  private boolean isPatient(long sinceNanos) {
    return env.clock().nanos() - sinceNanos <= PATIENCE.toNanos();
  }

  private void ask() {
    long now = env.clock().nanos();
    if (!asked
        || now - lastAskedNanos >= (isPatient(firstAskedNanos) ? RETRY : LATE_RETRY).toNanos()) {
      firstAskedNanos = asked ? firstAskedNanos : now;
      lastAskedNanos = now;
      asked = true;
      others().forEach(member -> transport.send(member, LoadReport.question()));
    }
  }

  private List<Long> others() {
    return cluster.stateMachine().members().stream()
        .filter(member -> member.type() == MemberType.VOTER && member.id() != self)
        .map(Member::id)
        .toList();
  }
}
