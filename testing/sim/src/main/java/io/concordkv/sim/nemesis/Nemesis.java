package io.concordkv.sim.nemesis;

import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.SimNetwork;
import io.concordkv.sim.snapshot.SnapshotOperator;
import io.concordkv.sim.workload.SimClients;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Injects the faults that the seed has planned, and undoes each of them after a while.
public final class Nemesis {
  private final Simulation simulation;
  private final SimCluster cluster;
  private final SimNetwork network;
  private final FaultContext field;
  private final List<PlannedFault> faults;
  private final LinkFaults between;
  private final ProcessFaults process;
  private final DiskFaults disk;
  private final StagedFaults plots;
  private final MembershipFaults succession;
  private final FadingLease fading;
  private final SnapshotOperator operator;
  private Consumer<String> onStrike = _ -> {};
  private int struck;

  public Nemesis(
      Simulation simulation,
      SimCluster cluster,
      SimNetwork network,
      SimClients clients,
      SwarmConfig swarm,
      SnapshotOperator operator) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.network = network;
    field = new FaultContext(simulation, cluster, network, clients, swarm);
    this.operator = operator;
    faults = new ArrayList<>(PlannedFault.plan(swarm, simulation.random("nemesis")));
    faults.addAll(PlannedFault.snapshots(swarm, simulation.random("snapshots")));
    faults.addAll(PlannedFault.coordinatorCrashes(swarm, simulation.random("coordinatorCrashes")));
    faults.addAll(PlannedFault.hungDisks(swarm, simulation.random("hungDisks")));
    // Other faults mostly prevent a drop, so they often begin later.
    long more = swarm.dropMillis();
    long delay = Math.min(more, simulation.random("delay").nextLong(2 * more + 1));
    faults.replaceAll(fault -> fault.delayed(delay));
    faults.addAll(PlannedFault.keyspaceLosses(swarm, simulation.random("keyspaceLosses")));
    between = new LinkFaults(field);
    process = new ProcessFaults(field);
    disk = new DiskFaults(field);
    succession = new MembershipFaults(field);
    plots = new StagedFaults(field, succession);
    fading = new FadingLease(field, succession, plots);
  }

  public void start() {
    faults.forEach(fault -> field.later(fault.atMillis(), () -> strike(fault)));
  }

  /// Reports each fault to `listener` when it strikes.
  public void onStrike(Consumer<String> listener) {
    onStrike = listener;
  }

  /// Stops further faults. Active faults stay and are not undone.
  public void rest() {
    field.fallSilent();
  }

  /// Stops further faults, repairs every link, and heals and starts every node.
  public void healAll() {
    rest();
    network.heal();
    cluster.nodes().forEach(this::heal);
  }

  /// Removes all faults of `node` and starts it.
  public void heal(SimNode node) {
    cluster.spare(node);
    simulation.clock(node.name()).thawWall();
    var env = node.env();
    if (env != null) {
      env.slow(0);
    }
    cluster.start(node);
  }

  /// Number of faults so far, without snapshots.
  public int struck() {
    return struck;
  }

  /// Numbers of all planned faults and snapshots.
  public List<Integer> planned() {
    return faults.stream().map(PlannedFault::number).toList();
  }

  /// Readable descriptions of all planned faults and snapshots.
  public List<String> describe() {
    return faults.stream().map(PlannedFault::toString).toList();
  }

  private void strike(PlannedFault fault) {
    struck += fault.blow() == FaultKind.SNAPSHOT ? 0 : 1;
    simulation.note(fault.number());
    onStrike.accept(fault.toString());
    var victim = field.victim(fault);
    switch (fault.blow()) {
      case WEATHER -> between.weather(fault);
      case ECHO -> between.echo(fault);
      case HALVES -> between.halves(fault);
      case ISOLATE_LEADER -> between.isolateLeader(field.leaderOr(victim), fault);
      case ISOLATE_ONE -> between.isolate(victim.id(), fault);
      case SITE_LOSS -> between.loseSite(fault);
      case BRIDGE -> between.bridge(fault);
      case RING -> between.ring(fault);
      case ONE_WAY -> between.oneWay(fault);
      case MUTE -> between.mute(fault);
      case FAILED_DIALS -> between.failDials(fault);
      case NEW_ADDRESS -> between.move(fault);
      case LAG -> between.lag(fault);
      case LAG_VOTES -> between.lagVotes(fault);
      case LOSE_APPEND_REPLIES -> between.deaf(fault, MessageCodec.APPEND_REPLY);
      case LOSE_HEARTBEATS -> between.loseHeartbeats(fault);
      case LOSE_APPENDS -> between.deaf(fault, MessageCodec.APPEND);
      case LOSE_CHUNKS -> between.loseChunks(fault);
      case LOSE_VOTE_REPLIES -> between.deaf(fault, MessageCodec.VOTE_REPLY);
      case CLOG -> between.clog(LinkSet.ALL, fault);
      case CLOG_ONE -> between.clog(LinkSet.of(victim.id()), fault);
      case NARROW -> between.narrow(fault);
      case RESET -> between.reset(fault);
      case KILL -> process.kill(fault);
      case KILL_AT_OPERATION -> process.dieAtOperation(fault, false);
      case KILL_AT_STEP -> process.dieAtStep(fault, false);
      case POWER_CUT_AT_STEP -> process.dieAtStep(fault, true);
      case KILL_AT_VOTE -> process.dieAtVote(fault, false);
      case POWER_CUT_AT_VOTE -> process.dieAtVote(fault, true);
      case CRASH_LOOP -> process.crashLoop(fault);
      case ROLLING_RESTART -> process.rollingRestart(fault);
      case POWER_CUT -> process.powerCut(victim, fault);
      case POWER_CUT_LEADER -> process.powerCut(field.leaderOr(victim), fault);
      case POWER_CUT_AT_OPERATION -> process.dieAtOperation(fault, true);
      case BLACKOUT -> process.blackout(fault);
      case MAJORITY_DOWN -> process.majorityDown(fault);
      case PAUSE -> process.pause(fault);
      case PAUSE_AT_EVENT -> process.pauseAtEvent(fault);
      case SLOW_NODE -> process.slowNode(fault);
      case SLOW_DISK -> process.slowDisk(fault);
      case WALL_JUMP -> process.wallJump(fault);
      case WALL_FREEZE -> process.wallFreeze(fault);
      case TRANSFER -> process.transfer(fault);
      case COUP -> plots.coup(fault);
      case RIVALS -> plots.rivals(fault);
      case RUSH -> plots.rush(fault);
      case ADD_MEMBER -> succession.add(fault);
      case PROMOTE_MEMBER -> succession.promote(fault);
      case REMOVE_MEMBER -> succession.remove(fault);
      case REPLACE_MEMBERS -> succession.replace(fault);
      case RACE_FOR_MEMBERS -> succession.race(fault);
      case RESIZE -> succession.resize(fault);
      case STALL -> plots.stall(fault);
      case HUNG_DISK -> disk.hang(fault);
      case BAD_SYNC -> disk.badSync(fault);
      case BAD_READ -> disk.badRead(fault);
      case BAD_WRITE -> disk.badWrite(fault);
      case FULL_DISK -> disk.fullDisk(fault);
      case ROT_LOG -> disk.rotLog(fault, false);
      case ROT_LOG_TAIL -> disk.rotLog(fault, true);
      case ROT_STATE -> disk.rotState(fault);
      case MISDIRECTED_WRITE -> disk.astray(fault, true);
      case PHANTOM_WRITE -> disk.astray(fault, false);
      case IMPATIENT_CANDIDATE -> plots.candidate(fault);
      case FADING_LEASE -> fading.strike(fault);
      case DEAF_HANDOVER -> plots.deafHandover(fault);
      case COORDINATOR_CRASH -> process.dieAsCoordinator(fault);
      case KEYSPACE_LOSS -> new KeyspaceLoss(field, fault).strike();
      case SNAPSHOT -> operator.save(victim, fault.chance(), fault.harmMillis());
    }
  }
}
