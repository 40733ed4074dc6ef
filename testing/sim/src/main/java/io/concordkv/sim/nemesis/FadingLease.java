package io.concordkv.sim.nemesis;

import io.concordkv.node.api.Reply;
import io.concordkv.raft.RaftStatus;
import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.NetworkFault;
import java.util.List;
import java.util.SplittableRandom;

/// A leader loses its quorum while its read lease holds, after events that a lease must not
/// survive:
///
/// 1. The leader may order another member to take over. The order is lost, so the leader continues.
/// 2. Up to three members may be added or removed, at least one after a lost order. Or learners are
///    added until they form a majority of all members with the leader and a minority of the voters.
/// 3. Only members that are too few to decide still hear the leader: learners, and a minority of
///    the voters. Their replies may be late, or old replies may be repeated.
/// 4. Meanwhile members may change again, or voters may restart.
///
/// Clients read from the old leader as long as it leads, and write to its successor.
final class FadingLease {
  private static final int MAX_CHANGES = 3;

  /// Time in which most new members catch up.
  private static final long JOIN_MILLIS = 600;

  /// Maximum number of attempts to add a learner, `JOIN_MILLIS` apart.
  private static final int MAX_ADDITIONS = 6;

  private final FaultContext field;
  private final MembershipFaults succession;
  private final StagedFaults plots;

  FadingLease(FaultContext field, MembershipFaults succession, StagedFaults plots) {
    this.field = field;
    this.succession = succession;
    this.plots = plots;
  }

  void strike(PlannedFault fault) {
    var leader = field.cluster.leader();
    if (leader == null) {
      return;
    }
    var chance = fault.chance();
    boolean ordered = chance.nextBoolean();
    long wait = ordered ? loseOrder(leader, chance) : 0;
    if (field.swarm.has(SwarmToggle.MEMBERS)) {
      if (chance.nextBoolean()) {
        field.later(wait, () -> gatherLearners(fault, chance, MAX_ADDITIONS));
        return;
      }
      for (int changes = chance.nextInt(ordered ? 1 : 0, MAX_CHANGES + 1); changes > 0; changes--) {
        field.later(wait, () -> change(chance));
        wait += JOIN_MILLIS;
      }
    }
    field.later(wait, () -> fade(fault.harmMillis(), chance));
  }

  /// Adds learners until they could outvote the majority of the voters, if learners had votes.
  private void gatherLearners(PlannedFault fault, SplittableRandom chance, int additions) {
    var leader = field.cluster.leader();
    var up = leader == null ? null : leader.up();
    if (up == null || additions == 0 || learnersDecide(up.defaultShard().replica().status())) {
      fade(fault.harmMillis(), chance);
    } else {
      succession.addLearner(chance.nextInt(Integer.MAX_VALUE));
      field.later(JOIN_MILLIS, () -> gatherLearners(fault, chance, additions - 1));
    }
  }

  /// Whether the active learners, the leader and a minority of the voters are a majority of all
  /// members.
  private static boolean learnersDecide(RaftStatus leader) {
    var configuration = leader.configuration();
    int voters = configuration.voters().size();
    long learners =
        configuration.learners().stream()
            .map(learner -> leader.followers().get(learner))
            .filter(follower -> follower != null && follower.active())
            .count();
    return 2 * (voters / 2 + learners) > voters + configuration.learners().size();
  }

  /// Returns how long the leader waits for its successor, in milliseconds.
  private long loseOrder(SimNode leader, SplittableRandom chance) {
    long election = field.swarm.config().electionTimeout().toMillis();
    var lost = new NetworkFault.Deaf(LinkSet.from(leader.id()), List.of(MessageCodec.TIMEOUT_NOW));
    field.trouble(lost, 2 * election);
    var up = leader.up();
    if (up != null) {
      field.shuffledIds(chance).stream()
          .filter(id -> id != leader.id())
          .findFirst()
          .ifPresent(heir -> up.defaultShard().moveLeader(heir, Reply.from(_ -> {}, _ -> {})));
    }
    return election + election / 2;
  }

  private void change(SplittableRandom chance) {
    int victim = chance.nextInt(Integer.MAX_VALUE);
    if (chance.nextInt(3) > 0) {
      succession.addLearner(victim);
    } else {
      succession.change(victim, chance);
    }
  }

  private void fade(long millis, SplittableRandom chance) {
    var leader = field.cluster.leader();
    if (leader == null) {
      return;
    }
    switch (chance.nextInt(4)) {
      case 0 -> field.lag(leader.id(), true, millis, chance);
      case 1 -> {
        field.trouble(new NetworkFault.Echo(LinkSet.to(leader.id())), millis);
        field.lag(leader.id(), false, millis, chance);
        field.trouble(new NetworkFault.Cut(field.exile(leader, chance)), millis);
      }
      default -> field.trouble(new NetworkFault.Cut(field.exile(leader, chance)), millis);
    }
    if (chance.nextInt(3) == 0) {
      plots.restartVoters(leader, List.of(), chance);
    }
    if (field.swarm.has(SwarmToggle.MEMBERS) && chance.nextBoolean()) {
      field.later(chance.nextLong(millis), () -> change(chance));
    }
    plots.serveBoth(leader, null, chance, field.simulation.nanos() + millis * 1_000_000);
  }
}
