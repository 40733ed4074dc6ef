package io.concordkv.sim.nemesis;

import io.concordkv.node.api.Reply;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Role;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.NetworkFault;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// Faults of several steps. Each step waits for the effect of the previous one. Random single
/// faults hardly ever add up to such a sequence.
///
/// - A *coup* cuts off the leader, which accepts many writes alone. The successor fails as soon as
///   it has committed an entry of its own term. Then the old leader returns, with a log that is
///   longer and older than all others.
/// - A *rush* sends many writes to the leader and silences it when it commits them. Clients read
///   from the successor right after its election, before it knows the commit index.
/// - *Rivals*: the leader is cut off, or receives only delayed messages. Clients read from it as
///   long as it leads, and write to its successor.
/// - An *impatient candidate* does not hear the leader and asks for votes until the leader is cut
///   off. The other voters may restart. The candidate wins as soon as their promises end.
/// - A *deaf handover*: the leader transfers its leadership and hears nothing of the result.
/// - A *stall* stops a disk, mostly the leader's, while other members acknowledge writes. The power
///   may fail before the disk continues.
final class StagedFaults {
  private static final long MAX_HARM_MILLIS = 5000;
  private static final int MAX_FLOOD = 60;

  /// Limit of checks whether the next step can start, `LOOK_MILLIS` apart.
  private static final int PATIENCE = 100;

  private static final long LOOK_MILLIS = 60;

  /// The same limit where a check must not be late, `RUSH_MICROS` apart.
  private static final int RUSH_PATIENCE = 20_000;

  private static final long RUSH_MICROS = 200;

  private static final long MAX_RIVAL_PAUSE_MICROS = 40_000;
  private static final long MAX_RESTART_MILLIS = 20;

  /// Time in which earlier writes reach all members.
  private static final long SETTLE_MILLIS = 200;

  /// Maximum time in which a transfer order arrives.
  private static final long MAX_ORDER_MICROS = 4000;

  private final FaultContext field;
  private final MembershipFaults succession;

  StagedFaults(FaultContext field, MembershipFaults succession) {
    this.field = field;
    this.succession = succession;
  }

  void coup(PlannedFault fault) {
    var old = field.cluster.leader();
    if (old == null) {
      return;
    }
    var chance = fault.chance();
    var exile = new NetworkFault.Cut(field.exile(old, chance));
    field.network.add(exile);
    int writes = 1 + chance.nextInt(MAX_FLOOD);
    field.later(chance.nextLong(300), () -> field.clients.flood(old, writes, chance));
    var env = old.env();
    if (env != null && chance.nextInt(4) == 0) {
      // The entries of the isolated leader become durable only when they are obsolete.
      env.stallLog(Duration.ofMillis(chance.nextLong(MAX_HARM_MILLIS)));
    }
    awaitSuccessor(old, exile, chance, PATIENCE);
  }

  private void awaitSuccessor(
      SimNode old, NetworkFault exile, SplittableRandom chance, int patience) {
    var leader = field.cluster.leader();
    if (leader != null && leader != old && committedOwn(leader)) {
      field.network.remove(exile);
      long harm = 1000 + chance.nextLong(MAX_HARM_MILLIS);
      if (chance.nextBoolean()) {
        field.trouble(new NetworkFault.Cut(LinkSet.of(leader.id())), harm);
      } else {
        field.powerCut(leader, harm);
      }
      if (chance.nextInt(4) == 0) {
        field.cluster.kill(old);
        field.cluster.start(old);
      }
    } else if (patience == 0) {
      field.network.remove(exile);
    } else {
      field.later(LOOK_MILLIS, () -> awaitSuccessor(old, exile, chance, patience - 1));
    }
  }

  private static boolean committedOwn(SimNode leader) {
    var up = leader.up();
    if (up == null) {
      return false;
    }
    var status = up.defaultShard().replica().status();
    var entry = up.defaultShard().replica().entry(status.hardState().committed());
    return status.role() == Role.LEADER
        && entry != null
        && entry.term() == status.hardState().term();
  }

  void rush(PlannedFault fault) {
    var old = field.cluster.leader();
    if (old == null) {
      return;
    }
    var chance = fault.chance();
    field.clients.flood(old, 5 + chance.nextInt(MAX_FLOOD), chance);
    field.laterMicros(
        chance.nextLong(2500),
        () -> {
          // The leader still reports commits to its clients, but not to its followers.
          var silence = new NetworkFault.Cut(LinkSet.from(old.id()));
          field.network.add(silence);
          awaitReaders(old, silence, chance, RUSH_PATIENCE);
        });
  }

  private void awaitReaders(
      SimNode old, NetworkFault silence, SplittableRandom chance, int patience) {
    var leader = field.cluster.leader();
    if (leader != null && leader != old) {
      field.clients.rush(leader, 1 + chance.nextInt(5), chance);
    } else if (patience > 0) {
      field.laterMicros(RUSH_MICROS, () -> awaitReaders(old, silence, chance, patience - 1));
      return;
    }
    field.later(chance.nextLong(MAX_HARM_MILLIS), () -> field.network.remove(silence));
  }

  void rivals(PlannedFault fault) {
    var chance = fault.chance();
    if (field.swarm.has(SwarmToggle.MEMBERS) && chance.nextBoolean()) {
      succession.addLearner(fault.victim());
      awaitLearner(fault, chance, PATIENCE);
    } else {
      rivals(fault, chance);
    }
  }

  /// Waits until a learner follows the leader, since a learner may stay with the old leader.
  private void awaitLearner(PlannedFault fault, SplittableRandom chance, int patience) {
    var leader = field.cluster.leader();
    var up = leader == null ? null : leader.up();
    boolean there = up != null && learnerFollows(up.defaultShard().replica().status());
    if (there || patience == 0) {
      rivals(fault, chance);
    } else {
      field.later(LOOK_MILLIS, () -> awaitLearner(fault, chance, patience - 1));
    }
  }

  private static boolean learnerFollows(RaftStatus leader) {
    for (long learner : leader.configuration().learners()) {
      var follower = leader.followers().get(learner);
      if (follower != null && follower.active()) {
        return true;
      }
    }
    return false;
  }

  private void rivals(PlannedFault fault, SplittableRandom chance) {
    var old = field.cluster.leader();
    if (old == null) {
      return;
    }
    if (chance.nextBoolean()) {
      field.trouble(new NetworkFault.Cut(field.exile(old, chance)), fault.harmMillis());
    } else {
      field.lag(old.id(), true, fault.harmMillis(), chance);
    }
    long until = field.simulation.nanos() + fault.harmMillis() * 1_000_000;
    serveBoth(old, null, chance, until);
  }

  void candidate(PlannedFault fault) {
    long until = field.simulation.nanos() + MAX_HARM_MILLIS * 1_000_000;
    candidate(fault.chance(), until);
  }

  /// Prevents one member from hearing the leader, so that it asks for votes again and again. After
  /// some election timeouts the leader is cut off. The member wins as soon as the promises of the
  /// other voters end.
  private void candidate(SplittableRandom chance, long until) {
    var old = field.cluster.leader();
    if (old == null || field.simulation.nanos() >= until) {
      return;
    }
    long election = field.swarm.config().electionTimeout().toMillis();
    long before = 2 * election + chance.nextLong(election);
    long after = 5 * election;
    // A candidate without the newest entries is not elected.
    field.clients.onlyRead(SETTLE_MILLIS + before + after);
    var candidate =
        field.shuffledIds(chance).stream().filter(id -> id != old.id()).limit(1).toList();
    field.later(
        SETTLE_MILLIS,
        () ->
            candidate.forEach(id ->
                field.trouble(new NetworkFault.Cut(LinkSet.link(old.id(), id)), before + after)));
    field.later(
        SETTLE_MILLIS + before,
        () -> {
          if (chance.nextBoolean()) {
            field.trouble(new NetworkFault.Cut(field.exile(old, chance)), after);
          } else {
            field.lag(old.id(), true, after, chance);
          }
          if (chance.nextBoolean()) {
            restartVoters(old, candidate, chance);
          }
          serveBoth(old, null, chance, field.simulation.nanos() + after * 1_000_000);
        });
    field.later(SETTLE_MILLIS + before + after + election, () -> candidate(chance, until));
  }

  /// Restarts all other running nodes except `but`. They forget when they last heard the leader.
  void restartVoters(SimNode leader, List<Long> but, SplittableRandom chance) {
    for (var voter : field.cluster.nodes()) {
      if (voter != leader && voter.running() && !but.contains(voter.id())) {
        field.cluster.kill(voter);
        field.restart(voter, chance.nextLong(MAX_RESTART_MILLIS));
      }
    }
  }

  void deafHandover(PlannedFault fault) {
    deafHandover(fault.chance(), field.simulation.nanos() + MAX_HARM_MILLIS * 1_000_000);
  }

  private void deafHandover(SplittableRandom chance, long until) {
    var old = field.cluster.leader();
    var up = old == null ? null : old.up();
    if (old == null || up == null || field.simulation.nanos() >= until) {
      return;
    }
    long election = field.swarm.config().electionTimeout().toMillis();
    field.shuffledIds(chance).stream()
        .filter(id -> id != old.id())
        .findFirst()
        .ifPresent(heir -> up.defaultShard().moveLeader(heir, Reply.from(_ -> {}, _ -> {})));
    field.laterMicros(
        chance.nextLong(MAX_ORDER_MICROS),
        () -> field.trouble(new NetworkFault.Cut(LinkSet.to(old.id())), election));
    serveBoth(old, null, chance, field.simulation.nanos() + election * 1_000_000);
    field.later(3 * election, () -> deafHandover(chance, until));
  }

  /// Sends reads to the old leader and writes to the new one, up to the simulated time `until` in
  /// nanoseconds. The old leader does not hear its `successor`, which is null before the election.
  void serveBoth(SimNode old, @Nullable SimNode successor, SplittableRandom chance, long until) {
    long left = until - field.simulation.nanos();
    if (left <= 0) {
      return;
    }
    var leader = field.cluster.leader();
    var newest = leader == old ? null : leader;
    if (newest != null) {
      if (newest != successor) {
        var deaf = new NetworkFault.Cut(LinkSet.link(newest.id(), old.id()));
        field.trouble(deaf, left / 1_000_000);
      }
      field.clients.flood(newest, 1, chance);
    }
    field.clients.rush(old, 1, chance);
    field.laterMicros(
        chance.nextLong(MAX_RIVAL_PAUSE_MICROS), () -> serveBoth(old, newest, chance, until));
  }

  void stall(PlannedFault fault) {
    var chance = fault.chance();
    var one = field.victim(fault);
    var stalled = chance.nextInt(3) > 0 ? field.leaderOr(one) : one;
    var env = stalled.env();
    if (env == null || !env.alive()) {
      return;
    }
    long millis = 1 + chance.nextLong(chance.nextBoolean() ? 50 : 2000);
    env.stallLog(Duration.ofMillis(millis));
    field.clients.flood(stalled, 1 + chance.nextInt(10), chance);
    if (chance.nextBoolean()) {
      long down = chance.nextLong(MAX_HARM_MILLIS);
      field.later(chance.nextLong(millis), () -> field.powerCut(stalled, down));
    }
  }
}
