package io.concordkv.sim.nemesis;

import io.concordkv.node.api.Reply;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.mark.CoverageMarks;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.NetworkFault;
import java.time.Duration;
import java.util.List;

/// Faults of processes and machines.
final class ProcessFaults {
  private static final int MAX_OPERATIONS = 60;
  private static final int MAX_STEP_OPERATIONS = 12;
  private static final int MAX_VOTE_OPERATIONS = 5;
  private static final int MAX_EVENTS = 300;
  private static final long MAX_WALL_JUMP_MILLIS = Duration.ofHours(1).toMillis();

  private final FaultContext field;

  ProcessFaults(FaultContext field) {
    this.field = field;
  }

  void kill(PlannedFault fault) {
    var victim = field.victim(fault);
    field.cluster.kill(victim);
    field.network.hangUp(victim.id());
    field.restart(victim, fault.harmMillis());
  }

  void dieAtOperation(PlannedFault fault, boolean power) {
    var victim = field.victim(fault);
    if (victim.running()) {
      field.cluster.dieAt(victim, 1 + fault.chance().nextInt(MAX_OPERATIONS), power);
      field.restart(victim, 1000 + fault.harmMillis());
    }
  }

  /// Ends a node within a few file operations of a rare or very short step. Examples are the
  /// installation of a snapshot and the recycling of a segment.
  void dieAtStep(PlannedFault fault, boolean power) {
    var victim = field.victim(fault);
    var env = victim.env();
    if (env != null && env.alive()) {
      var chance = fault.chance();
      var step = CoverageMarks.STEPS.get(chance.nextInt(CoverageMarks.STEPS.size()));
      int operation = 1 + chance.nextInt(MAX_STEP_OPERATIONS);
      env.atMark(step, () -> field.cluster.dieAt(victim, operation, power));
      field.restart(victim, 1000 + fault.harmMillis());
    }
  }

  /// Ends the first node that reaches a certain step as the coordinator of a transaction, within a
  /// few file operations.
  void dieAsCoordinator(PlannedFault fault) {
    var chance = fault.chance();
    var step =
        CoverageMarks.COORDINATOR_STEPS.get(chance.nextInt(CoverageMarks.COORDINATOR_STEPS.size()));
    int operation = 1 + chance.nextInt(MAX_STEP_OPERATIONS);
    boolean power = chance.nextBoolean();
    var nodes = List.copyOf(field.cluster.up());
    for (var node : nodes) {
      var env = node.env();
      if (env != null) {
        env.atMark(
            step,
            () -> {
              nodes.forEach(ProcessFaults::forgetMark);
              field.cluster.dieAt(node, operation, power);
              field.restart(node, fault.harmMillis());
            });
      }
    }
  }

  private static void forgetMark(SimNode node) {
    var env = node.env();
    if (env != null) {
      env.forgetMark();
    }
  }

  /// Ends a node while it persists its vote. The leader is cut off to cause the election.
  void dieAtVote(PlannedFault fault, boolean power) {
    var victim = field.victim(fault);
    var env = victim.env();
    if (env != null && env.alive()) {
      int operation = 1 + fault.chance().nextInt(MAX_VOTE_OPERATIONS);
      env.atMark("replica/vote", () -> field.cluster.dieAt(victim, operation, power));
      var leader = field.leaderOr(victim);
      if (leader != victim) {
        field.trouble(new NetworkFault.Cut(LinkSet.of(leader.id())), fault.harmMillis());
      }
      field.restart(victim, 1000 + fault.harmMillis());
    }
  }

  /// Kills and restarts a node repeatedly, sometimes before its start is complete.
  void crashLoop(PlannedFault fault) {
    var victim = field.victim(fault);
    var chance = fault.chance();
    long at = 0;
    for (int i = 2 + chance.nextInt(6); i > 0; i--) {
      long fall = at;
      field.later(fall, () -> field.cluster.kill(victim));
      long rise = fall + chance.nextLong(200);
      field.later(rise, () -> field.cluster.start(victim));
      at = rise + chance.nextLong(chance.nextBoolean() ? 20 : 1000);
    }
  }

  void rollingRestart(PlannedFault fault) {
    var chance = fault.chance();
    long at = 0;
    for (var node : field.cluster.nodes()) {
      long fall = at;
      field.later(fall, () -> field.cluster.kill(node));
      long rise = fall + chance.nextLong(300);
      field.later(rise, () -> field.cluster.start(node));
      at = rise + chance.nextLong(1500);
    }
  }

  void powerCut(SimNode node, PlannedFault fault) {
    field.powerCut(node, fault.harmMillis());
  }

  void blackout(PlannedFault fault) {
    var chance = fault.chance();
    for (var node : field.cluster.nodes()) {
      field.powerCut(node, chance.nextLong(fault.harmMillis()));
    }
  }

  void majorityDown(PlannedFault fault) {
    var chance = fault.chance();
    var nodes = field.cluster.nodes();
    int majority = nodes.size() / 2 + 1;
    for (int i = 0; i < majority; i++) {
      var node = nodes.get((fault.victim() + i) % nodes.size());
      long back = i == 0 ? chance.nextLong(500) : 500 + chance.nextLong(2 * fault.harmMillis());
      if (chance.nextBoolean()) {
        field.cluster.kill(node);
        field.restart(node, back);
      } else {
        field.powerCut(node, back);
      }
    }
  }

  void pause(PlannedFault fault) {
    var env = field.victim(fault).env();
    if (env != null && env.alive()) {
      env.pause(Duration.ofMillis(fault.harmMillis()));
    }
  }

  void pauseAtEvent(PlannedFault fault) {
    var chance = fault.chance();
    var env = field.leaderOr(field.victim(fault)).env();
    if (env != null && env.alive()) {
      env.pauseAtEvent(1 + chance.nextInt(MAX_EVENTS), Duration.ofMillis(fault.harmMillis()));
    }
  }

  void slowNode(PlannedFault fault) {
    var env = field.victim(fault).env();
    if (env != null && env.alive()) {
      env.slow(Duration.ofNanos(fault.chance().nextLong(3_000_000)).toNanos());
      field.later(fault.harmMillis(), () -> env.slow(0));
    }
  }

  void slowDisk(PlannedFault fault) {
    var env = field.victim(fault).env();
    if (env != null && env.alive()) {
      env.slowWork(Duration.ofNanos(fault.chance().nextLong(300_000_000)).toNanos());
      field.later(fault.harmMillis(), () -> env.slowWork(0));
    }
  }

  void wallJump(PlannedFault fault) {
    long millis = fault.chance().nextLong(-MAX_WALL_JUMP_MILLIS, MAX_WALL_JUMP_MILLIS);
    field.simulation.clock(field.victim(fault).name()).jumpWall(Duration.ofMillis(millis));
  }

  void wallFreeze(PlannedFault fault) {
    var clock = field.simulation.clock(field.victim(fault).name());
    clock.freezeWall();
    field.later(fault.harmMillis(), clock::thawWall);
  }

  void transfer(PlannedFault fault) {
    var leader = field.cluster.leader();
    var node = leader == null ? null : leader.up();
    if (node != null) {
      node.defaultShard()
          .moveLeader(
              field.victim(fault).id(),
              Reply.from(
                  header -> field.simulation.note(header.term()),
                  error -> field.simulation.note(error.code().name().length())));
    }
  }
}
