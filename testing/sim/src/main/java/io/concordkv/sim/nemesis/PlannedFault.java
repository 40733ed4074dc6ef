package io.concordkv.sim.nemesis;

import io.concordkv.sim.cluster.SwarmConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// A fault at a fixed time, independent of all other events.
///
/// @param number identifies the fault in its run
/// @param victim index of the node, modulo the number of nodes
/// @param harmMillis time until the fault is undone
/// @param seed seed of all further random choices of the fault
record PlannedFault(
    int number, long atMillis, FaultKind blow, int victim, long harmMillis, long seed) {
  private static final long MAX_HARM_MILLIS = 6000;

  /// Number of victim indexes: a multiple of every cluster size, so that all nodes are equally
  /// likely.
  private static final int VICTIMS = 2 * 3 * 4 * 5 * 7;

  /// Number of the first snapshot. Snapshots are numbered separately from other faults.
  private static final int FIRST_SNAPSHOT = 1001;

  /// Average time between two snapshots.
  private static final long SNAPSHOT_MILLIS = 3000;

  private static final int FIRST_COORDINATOR_CRASH = 2001;
  private static final long COORDINATOR_CRASH_MILLIS = 2000;

  private static final int FIRST_HUNG_DISK = 4001;
  private static final long HUNG_DISK_MILLIS = 8000;

  private static final int FIRST_KEYSPACE_LOSS = 3001;
  private static final long KEYSPACE_LOSS_MILLIS = 2500;

  /// Latest time of the first loss of a keyspace.
  private static final long FIRST_LOSS_MILLIS = 300;

  /// Plans the faults of a run, in order of time. Leaving out a fault does not change the others.
  static List<PlannedFault> plan(SwarmConfig swarm, SplittableRandom chance) {
    var blows = new ArrayList<FaultKind>();
    for (var blow : FaultKind.values()) {
      for (int i = 0; i < blow.weight() && swarm.drawn().contains(blow.toggle()); i++) {
        blows.add(blow);
      }
    }
    var faults = new ArrayList<PlannedFault>();
    long end = swarm.setup().chaos().toMillis();
    long at = chance.nextLong(2 * swarm.peaceMillis());
    for (int number = 1; at < end && !blows.isEmpty(); number++) {
      var fault =
          new PlannedFault(
              number,
              at,
              blows.get(chance.nextInt(blows.size())),
              chance.nextInt(VICTIMS),
              chance.nextBoolean()
                  ? chance.nextLong(50, MAX_HARM_MILLIS)
                  : chance.nextLong(50, MAX_HARM_MILLIS / 6),
              chance.nextLong());
      if (swarm.has(fault.blow.toggle()) && swarm.setup().keeps(number)) {
        faults.add(fault);
      }
      at += 1 + chance.nextLong(2 * swarm.peaceMillis());
    }
    return faults;
  }

  /// Plans the snapshots that an operator saves during the run.
  static List<PlannedFault> snapshots(SwarmConfig swarm, SplittableRandom chance) {
    return plan(FaultKind.SNAPSHOT, FIRST_SNAPSHOT, SNAPSHOT_MILLIS, swarm, chance);
  }

  /// Plans the crashes of coordinators of transactions.
  static List<PlannedFault> coordinatorCrashes(SwarmConfig swarm, SplittableRandom chance) {
    return plan(
        FaultKind.COORDINATOR_CRASH,
        FIRST_COORDINATOR_CRASH,
        COORDINATOR_CRASH_MILLIS,
        swarm,
        chance);
  }

  /// Plans the disks that hang.
  static List<PlannedFault> hungDisks(SwarmConfig swarm, SplittableRandom chance) {
    return plan(FaultKind.HUNG_DISK, FIRST_HUNG_DISK, HUNG_DISK_MILLIS, swarm, chance);
  }

  /// Plans the drops of keyspaces without a quorum.
  static List<PlannedFault> keyspaceLosses(SwarmConfig swarm, SplittableRandom chance) {
    long at = chance.nextLong(FIRST_LOSS_MILLIS);
    return plan(
        FaultKind.KEYSPACE_LOSS, FIRST_KEYSPACE_LOSS, at, KEYSPACE_LOSS_MILLIS, swarm, chance);
  }

  /// Plans all faults of one kind, apart from the others.
  ///
  /// @param first the number of the first fault
  /// @param averageMillis average time between two faults
  private static List<PlannedFault> plan(
      FaultKind blow, int first, long averageMillis, SwarmConfig swarm, SplittableRandom chance) {
    return plan(blow, first, chance.nextLong(2 * averageMillis), averageMillis, swarm, chance);
  }

  private static List<PlannedFault> plan(
      FaultKind blow,
      int first,
      long firstMillis,
      long averageMillis,
      SwarmConfig swarm,
      SplittableRandom chance) {
    var faults = new ArrayList<PlannedFault>();
    long end = swarm.setup().chaos().toMillis();
    long at = firstMillis;
    for (int number = first; swarm.has(blow.toggle()) && at < end; number++) {
      int victim = chance.nextInt(VICTIMS);
      long harm = chance.nextLong(50, MAX_HARM_MILLIS / 2);
      var fault = new PlannedFault(number, at, blow, victim, harm, chance.nextLong());
      if (swarm.setup().keeps(number)) {
        faults.add(fault);
      }
      at += 1 + chance.nextLong(2 * averageMillis);
    }
    return faults;
  }

  PlannedFault delayed(long millis) {
    return new PlannedFault(number, atMillis + millis, blow, victim, harmMillis, seed);
  }

  SplittableRandom chance() {
    return new SplittableRandom(seed);
  }

  @Override
  public String toString() {
    return "fault %d at %d ms: %s of %d for %d ms"
        .formatted(number, atMillis, blow, victim, harmMillis);
  }
}
