package io.concordkv.sim.nemesis;

import io.concordkv.sim.cluster.SimNode;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.TreeSet;

/// Disk faults: failed operations, full disks and damaged data.
///
/// The atlas, an idea of TigerBeetle, lists the nodes with damaged data. The other nodes must be
/// able to replace all acknowledged data that these nodes lose. This limits the size of the atlas.
/// Only setups beyond the fault model have no limit.
final class DiskFaults {
  private static final String LOG = "wal/";
  private static final String STATE = "state/";
  private static final String TABLES = ".sst";

  /// File that records the acknowledged end of the log. A power cut may revert its last state while
  /// the end of the log is damaged. The log cannot distinguish these two faults together from a
  /// torn write. So this file is written through on every node of the atlas.
  private static final String MARKER = "wal/acked";

  private final FaultContext field;
  private final TreeSet<String> atlas = new TreeSet<>();

  DiskFaults(FaultContext field) {
    this.field = field;
  }

  /// Fails the next sync of a node, which stops the node. At its restart, the data of that sync may
  /// be only in the page cache. So the power fails as well in one of three cases.
  void badSync(PlannedFault fault) {
    var chance = fault.chance();
    var victim = field.victim(fault);
    if (!victim.running()) {
      return;
    }
    field.cluster.failSync(victim);
    boolean powerGoes = chance.nextInt(3) == 0;
    long powerAt = chance.nextLong(100);
    field.later(
        fault.harmMillis(),
        () -> {
          field.cluster.spare(victim);
          field.cluster.start(victim);
          if (powerGoes) {
            field.later(powerAt, () -> field.powerCut(victim, fault.harmMillis()));
          }
        });
  }

  void hang(PlannedFault fault) {
    var chance = fault.chance();
    var one = field.victim(fault);
    var env = (chance.nextInt(3) > 0 ? field.leaderOr(one) : one).env();
    if (env != null && env.alive()) {
      env.stallDisk(Duration.ofMillis(2 * fault.harmMillis()));
    }
  }

  void badRead(PlannedFault fault) {
    var victim = field.victim(fault);
    var chance = fault.chance();
    field.cluster.failRead(victim, some(chance));
    if (chance.nextBoolean()) {
      field.cluster.kill(victim);
      field.restart(victim, 10);
    }
    recover(victim, fault);
  }

  void badWrite(PlannedFault fault) {
    var victim = field.victim(fault);
    field.cluster.failWrite(victim, some(fault.chance()));
    recover(victim, fault);
  }

  void fullDisk(PlannedFault fault) {
    var victim = field.victim(fault);
    field.cluster.fill(victim, fault.chance().nextLong(100_000));
    recover(victim, fault);
  }

  /// Draws the files to hit: the log, any file of the state, or tables, the source of most reads.
  private static String some(SplittableRandom chance) {
    return switch (chance.nextInt(3)) {
      case 0 -> LOG;
      case 1 -> STATE;
      default -> TABLES;
    };
  }

  private void recover(SimNode victim, PlannedFault fault) {
    field.later(
        fault.harmMillis(),
        () -> {
          field.cluster.spare(victim);
          field.cluster.start(victim);
        });
  }

  void rot(PlannedFault fault, String path, boolean tail) {
    var victim = damageable(fault);
    if (!expendable(victim)) {
      return;
    }
    var chance = fault.chance();
    if (field.simulation.disk(victim.name()).rot(path, chance, tail)) {
      // A node detects a damaged log only at its next start.
      if (chance.nextBoolean()) {
        field.powerCut(victim, 1 + chance.nextLong(fault.harmMillis()));
      }
      mayBeCured(victim, fault);
    }
  }

  void rotLog(PlannedFault fault, boolean tail) {
    rot(fault, LOG, tail);
  }

  void rotState(PlannedFault fault) {
    rot(fault, STATE, false);
  }

  void astray(PlannedFault fault, boolean misdirected) {
    var victim = damageable(fault);
    if (!expendable(victim)) {
      return;
    }
    var chance = fault.chance();
    field.simulation.disk(victim.name()).writeAstray(some(chance), chance.split(), misdirected);
    if (chance.nextBoolean()) {
      field.later(
          chance.nextLong(fault.harmMillis()),
          () -> field.powerCut(victim, 1 + chance.nextLong(fault.harmMillis())));
    }
    mayBeCured(victim, fault);
  }

  /// Undoes half of all damage after a while, as if only the path to the medium was faulty.
  private void mayBeCured(SimNode victim, PlannedFault fault) {
    if ((fault.seed() & 1) == 0) {
      field.later(
          2 * fault.harmMillis(),
          () -> {
            field.simulation.disk(victim.name()).cure();
            field.cluster.start(victim);
          });
    }
  }

  private SimNode damageable(PlannedFault fault) {
    int count = field.swarm.expendable();
    if (!field.swarm.sparesMajority() || field.swarm.setup().beyond() || count == 0) {
      return field.victim(fault);
    }
    return field.cluster.nodes().reversed().get(fault.victim() % count);
  }

  private boolean expendable(SimNode node) {
    if (atlas.contains(node.name())) {
      return true;
    }
    boolean free = field.swarm.setup().beyond() || atlas.size() < field.swarm.expendable();
    if (free) {
      atlas.add(node.name());
      field.simulation.disk(node.name()).writeThrough(MARKER);
    }
    return free;
  }
}
