package io.concordkv.sim.oracle;

import io.concordkv.raft.Message;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Role;
import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.net.FrameObserver;
import io.concordkv.sim.violation.Violation;
import io.concordkv.transport.Frame;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/// Checks I17: a member that cannot win an election does not end the term of a working leader.
/// Examples are a removed member that does not know of its removal, and a member after a long
/// partition.
///
/// A member campaigns only on order of its leader, or after a quorum has granted its PreVote. A
/// member that hears its leader grants no PreVote.
public final class DisruptionCheck implements FrameObserver {
  private final LongSupplier nanos;
  private final long freshNanos;
  private boolean cut;
  private final TreeMap<Long, State> members = new TreeMap<>();

  private static final class State {
    Object life;
    RaftStatus now;

    /// Time of its last response to a heartbeat in this life. A closed connection resets it.
    long heardNanos = Long.MIN_VALUE;

    /// The sender of that heartbeat, and its term.
    long leader;

    long leaderTerm;

    /// The last term in which it has sent heartbeats as a leader. Earlier messages may contain
    /// promises from before its election: messages leave at the end of a loop iteration, in order.
    long ledTerm;

    /// The members that granted it a PreVote, by term.
    final TreeMap<Long, TreeSet<Long>> promised = new TreeMap<>();

    /// The terms in which the leader ordered it to campaign.
    final TreeSet<Long> orders = new TreeSet<>();

    State(Object life, RaftStatus now) {
      this.life = life;
      this.now = now;
    }
  }

  /// @param nanos the simulation time in nanoseconds
  /// @param freshNanos the time after a response to a leader in which a member grants no PreVote,
  ///   in nanoseconds; 0 for no such check
  DisruptionCheck(LongSupplier nanos, long freshNanos) {
    this.nanos = nanos;
    this.freshNanos = freshNanos;
  }

  /// Creates the check for the settings of `swarm`.
  ///
  /// @param nanos the simulation time in nanoseconds
  public static DisruptionCheck of(LongSupplier nanos, SwarmConfig swarm) {
    // A paused or slow node may respond long after it received a message. Then times prove nothing.
    boolean steady = !swarm.has(SwarmToggle.PAUSES) && !swarm.has(SwarmToggle.SLOW_NODES);
    return new DisruptionCheck(nanos, steady ? swarm.config().electionTimeout().toNanos() / 2 : 0);
  }

  /// Checks a member. Call this after every event of its loop.
  ///
  /// @param node the current life of the member
  public void look(Object node, RaftStatus now) {
    var state = members.get(now.id());
    if (state == null) {
      members.put(now.id(), new State(node, now));
      return;
    }
    if (!state.life.equals(node)) {
      state.life = node;
      state.heardNanos = Long.MIN_VALUE;
    } else if (now.role() == Role.CANDIDATE && state.now.role() != Role.CANDIDATE) {
      campaigns(state, now);
    }
    state.now = now;
  }

  private static void campaigns(State state, RaftStatus now) {
    long term = now.hardState().term();
    var promised = state.promised.getOrDefault(term, new TreeSet<>());
    Violation.unless(
        state.orders.contains(term - 1)
            || ConfigurationCheck.quorum(
                now.configuration(), voter -> voter == now.id() || promised.contains(voter)),
        "I17 asks-before-it-campaigns",
        () -> now + " campaigns with the word of " + promised);
  }

  @Override
  public void sent(long from, long to, Frame frame) {
    if (frame.kind() <= MessageCodec.LAST_KIND) {
      said(MessageCodec.decode(from, to, frame));
    }
  }

  void said(Message message) {
    switch (message) {
      case Message.TimeoutNow order -> {
        var heir = members.get(order.to());
        if (heir != null) {
          heir.orders.add(order.term());
        }
      }
      case Message.Heartbeat beat -> {
        var leader = members.get(beat.from());
        if (leader != null) {
          leader.ledTerm = beat.term();
        }
      }
      case Message.HeartbeatReply reply -> {
        var follower = members.get(reply.from());
        if (follower != null) {
          follower.heardNanos = nanos.getAsLong();
          follower.leader = reply.to();
          follower.leaderTerm = reply.term();
        }
      }
      case Message.VoteReply reply when reply.pre() && reply.granted() -> promises(reply);
      default -> {}
    }
  }

  private void promises(Message.VoteReply reply) {
    var asking = members.get(reply.to());
    if (asking != null) {
      asking.promised.computeIfAbsent(reply.term(), _ -> new TreeSet<>()).add(reply.from());
    }
    var voter = members.get(reply.from());
    if (voter == null) {
      return;
    }
    boolean fresh =
        !cut
            && voter.heardNanos != Long.MIN_VALUE
            // A member that has heard of a later term knows no leader. The reply to an earlier
            // PreVote may leave after the heartbeat response, once the vote is durable.
            && reply.term() > voter.leaderTerm
            && voter.now.hardState().term() == voter.leaderTerm
            // A removed leader does not count.
            && voter.now.configuration().votes(voter.leader)
            && nanos.getAsLong() - voter.heardNanos < freshNanos;
    boolean leads =
        voter.now.role() == Role.LEADER && voter.now.hardState().term() == voter.ledTerm;
    Violation.unless(
        !fresh && !leads,
        "I17 leaves-a-leader-alone",
        () -> voter.now + " would vote for " + reply.to() + " in term " + reply.term());
  }

  @Override
  public void disconnected(long to) {
    var told = members.get(to);
    if (told != null) {
      told.heardNanos = Long.MIN_VALUE;
    }
  }

  /// Resets all heartbeat times. A closed connection is a hint that the leader may be gone.
  @Override
  public void cuts(int count) {
    cut = count > 0;
    members.values().forEach(member -> member.heardNanos = Long.MIN_VALUE);
  }
}
