package io.concordkv.sim.oracle;

import io.concordkv.raft.Configuration;
import io.concordkv.raft.Message;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Role;
import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.sim.net.FrameObserver;
import io.concordkv.sim.violation.Violation;
import io.concordkv.transport.Frame;
import java.util.HashMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Checks I20 separately for voters and leaders.
///
/// With the response to a heartbeat, a voter promises to vote for no other member for one election
/// timeout. The voter counts that time by its own clock, from the arrival of the heartbeat. This
/// check counts from the sending of the heartbeat, because a response may leave late. Both sides
/// can rely on that time only.
///
/// - A voter keeps its promise through restarts, new terms and member changes, unless a leader
///   orders the election.
/// - A leader's lease holds only while the promises of a quorum hold. The quorum is that of the
///   leader's current configuration.
/// - A leader has no lease for the rest of a term in which it has ordered an election.
///
/// Together these rules exclude the violations that [ReadLeases] detects. A fault in one of them
/// shows even without an election at the wrong moment.
public final class LeasePromises implements FrameObserver {
  private final LongSupplier nanos;
  private final TreeMap<Long, Voter> voters = new TreeMap<>();
  private final TreeMap<Long, Reign> leaders = new TreeMap<>();

  /// Time of the first sending of each heartbeat, by context.
  private final HashMap<Long, Long> heartbeats = new HashMap<>();

  private static final class Voter {
    /// Shortest duration of its promises, in simulation time.
    final long promiseNanos;

    /// The end of its last promise to any leader, and the term of that promise.
    long keepsUntil;

    long keepsTerm;

    /// Its last promise to each leader.
    final TreeMap<Long, Promise> promises = new TreeMap<>();

    /// The last term in which it cast a vote.
    long votedTerm;

    /// The terms in which a leader ordered it to campaign.
    final TreeSet<Long> orders = new TreeSet<>();

    Voter(long promiseNanos) {
      this.promiseNanos = promiseNanos;
    }
  }

  private record Promise(long term, long until) {}

  private static final class Reign {
    final long term;
    BooleanSupplier lease;
    Configuration configuration;

    /// The end of the promises that support the lease; null if it must be computed again.
    @Nullable Long supportEnds;

    boolean ordered;

    Reign(long term, Configuration configuration, BooleanSupplier lease) {
      this.term = term;
      this.configuration = configuration;
      this.lease = lease;
    }
  }

  /// @param nanos the simulation time in nanoseconds
  public LeasePromises(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /// Checks a member. Call this after every event of its loop.
  ///
  /// @param promiseNanos the shortest duration of its promises, in simulation time
  /// @param lease whether the member is alive and may respond to reads by its lease
  public void look(RaftStatus now, long promiseNanos, BooleanSupplier lease) {
    var voter = voters.computeIfAbsent(now.id(), _ -> new Voter(promiseNanos));
    var state = now.hardState();
    if (state.vote() != 0 && state.term() > voter.votedTerm) {
      votes(voter, now);
      voter.votedTerm = state.term();
    }
    if (now.role() == Role.LEADER) {
      leads(now, lease);
    } else {
      leaders.remove(now.id());
    }
    leaders.forEach(this::rests);
  }

  private void votes(Voter voter, RaftStatus now) {
    long term = now.hardState().term();
    long candidate = now.hardState().vote();
    // A member that may have lost its vote records the leader that it hears as its vote.
    boolean late = now.role() == Role.FOLLOWER && now.leader() == candidate;
    var chosen = voters.get(candidate);
    boolean ordered = chosen != null && chosen.orders.contains(term - 1);
    // A removed leader knows of its removal and has no lease.
    boolean alone = ConfigurationCheck.quorum(now.configuration(), id -> id == now.id());
    Violation.unless(
        late
            || ordered
            || alone
            || term <= voter.keepsTerm
            || nanos.getAsLong() >= voter.keepsUntil,
        "I20 promises-are-kept",
        () ->
            now
                + " votes at "
                + nanos.getAsLong()
                + ", its promise to the leader of term "
                + voter.keepsTerm
                + " ends at "
                + voter.keepsUntil);
  }

  private void leads(RaftStatus now, BooleanSupplier lease) {
    long term = now.hardState().term();
    var reign = leaders.get(now.id());
    if (reign == null || reign.term != term) {
      leaders.put(now.id(), new Reign(term, now.configuration(), lease));
      return;
    }
    reign.lease = lease;
    if (!reign.configuration.equals(now.configuration())) {
      reign.configuration = now.configuration();
      reign.supportEnds = null;
    }
  }

  private void rests(long leader, Reign reign) {
    var ends = reign.supportEnds;
    if (ends == null) {
      ends = supportEnds(leader, reign);
      reign.supportEnds = ends;
    }
    long until = ends;
    Violation.unless(
        nanos.getAsLong() < until || !reign.lease.getAsBoolean(),
        "I20 lease-rests-on-promises",
        () ->
            "%x may answer reads by its lease of term %d at %d, %s"
                .formatted(
                    leader,
                    reign.term,
                    nanos.getAsLong(),
                    reign.ordered
                        ? "after it has ordered an election"
                        : "the promises of a quorum end at " + until));
  }

  private long supportEnds(long leader, Reign reign) {
    if (reign.ordered) {
      return 0;
    }
    var configuration = reign.configuration;
    return Math.min(
        supportEnds(configuration.voters(), leader, reign.term),
        supportEnds(configuration.outgoing(), leader, reign.term));
  }

  /// The time until which a majority of `half` supports the leader. The leader counts for itself in
  /// each half in which it has a vote.
  private long supportEnds(SortedSet<Long> half, long leader, long term) {
    if (half.isEmpty()) {
      return Long.MAX_VALUE;
    }
    var ends = half.stream().mapToLong(member -> until(member, leader, term)).sorted().toArray();
    return ends[(ends.length - 1) / 2];
  }

  private long until(long member, long leader, long term) {
    if (member == leader) {
      return Long.MAX_VALUE;
    }
    var voter = voters.get(member);
    var promise = voter == null ? null : voter.promises.get(leader);
    return promise == null || promise.term != term ? 0 : promise.until;
  }

  @Override
  public void sent(long from, long to, Frame frame) {
    int kind = frame.kind();
    if (kind == MessageCodec.HEARTBEAT
        || kind == MessageCodec.HEARTBEAT_REPLY
        || kind == MessageCodec.TIMEOUT_NOW) {
      said(MessageCodec.decode(from, to, frame));
    }
  }

  void said(Message message) {
    switch (message) {
      case Message.Heartbeat beat -> heartbeats.putIfAbsent(beat.context(), nanos.getAsLong());
      case Message.HeartbeatReply reply when reply.leaseNanos() > 0 && reply.context() != 0 ->
          promises(reply);
      case Message.TimeoutNow order -> orders(order);
      default -> {}
    }
  }

  private void promises(Message.HeartbeatReply reply) {
    var voter = voters.get(reply.from());
    var sent = heartbeats.get(reply.context());
    if (voter == null || sent == null) {
      return;
    }
    long until = sent + voter.promiseNanos;
    if (until > voter.keepsUntil) {
      voter.keepsTerm = reply.term();
      voter.keepsUntil = until;
    }
    var before = voter.promises.get(reply.to());
    if (before == null || before.term != reply.term() || before.until < until) {
      voter.promises.put(reply.to(), new Promise(reply.term(), until));
    }
    var reign = leaders.get(reply.to());
    if (reign != null) {
      reign.supportEnds = null;
    }
  }

  private void orders(Message.TimeoutNow order) {
    var heir = voters.get(order.to());
    if (heir != null) {
      heir.orders.add(order.term());
    }
    var reign = leaders.get(order.from());
    if (reign != null && reign.term == order.term()) {
      reign.ordered = true;
      reign.supportEnds = null;
    }
  }
}
