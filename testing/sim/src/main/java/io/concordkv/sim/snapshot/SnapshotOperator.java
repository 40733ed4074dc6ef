package io.concordkv.sim.snapshot;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import io.concordkv.node.Node;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.maintenance.NodeSnapshots;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.SimDisk;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Saves snapshots of members in any state and copies them to other machines. There it verifies
/// them and restores them into new clusters ([RestoredCluster]). Some copies are damaged on
/// purpose.
public final class SnapshotOperator {
  public static final String ENDS = "snapshot.ends";
  private static final String POSITION = "snapshot.position";
  private static final String REFUSAL = "snapshot.refusal";
  private static final String WHOLE = "snapshot.whole";
  private static final String NOTHING_LEFT = "snapshot.nothing-left";

  /// Coverage mark at which a member starts to save its files.
  private static final String BEGINS = "lsm/checkpoint";

  private static final int MAX_OPERATIONS = 100;

  /// Limit of looks for a member without a state, `LOOK_MILLIS` apart.
  private static final int MAX_LOOKS = 100;

  private static final long LOOK_MILLIS = 20;
  private static final long MAX_WAIT_MILLIS = 3000;
  private static final String DIRECTORY = "snapshots/";

  private final Simulation simulation;
  private final SimCluster cluster;
  private final SwarmConfig swarm;
  private final ModelReplay replay;
  private final List<Save> saves = new ArrayList<>();
  private Consumer<String> story = _ -> {};

  private static final class Save {
    final SimNode node;
    final int life;
    final String name;
    final @Nullable Save base;

    /// Index of the last entry that the member had applied before the save.
    final long least;

    /// Whether the member had no state at the time of the request, or was replacing it.
    boolean stateless;

    boolean answered;
    @Nullable KeyspaceHash hash;
    NodeSnapshots.@Nullable Saved saved;

    Save(SimNode node, Node up, String name, @Nullable Save base) {
      this.node = node;
      this.name = name;
      this.base = base;
      life = node.lives();
      least = up.defaultShard().stateMachine().applied().last().index();
    }

    /// Names of this snapshot and of all its base snapshots.
    List<String> chain() {
      var names = new ArrayList<String>();
      for (var each = this; each != null; each = each.base) {
        names.add(each.name);
      }
      return names;
    }

    boolean waits() {
      return !answered && node.up() != null && node.lives() == life;
    }

    @Override
    public String toString() {
      return "snapshot " + name + " of " + node.name();
    }
  }

  public SnapshotOperator(
      Simulation simulation, SimCluster cluster, SwarmConfig swarm, ModelReplay replay) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.swarm = swarm;
    this.replay = replay;
  }

  /// Reports the result of each snapshot to `listener`.
  public void onResult(Consumer<String> listener) {
    story = listener;
  }

  /// Whether no save is in progress. Saves of members that have stopped since do not count.
  public boolean idle() {
    return saves.stream().noneMatch(Save::waits);
  }

  /// Saves a snapshot of `node`, perhaps while the node or its disk fails. Half of the snapshots
  /// wait for a member without a state, and are of `node` if there is none for a while.
  ///
  /// @param harmMillis downtime of a member that stops during the save
  public void save(SimNode node, SplittableRandom chance, long harmMillis) {
    saveStateless(node, chance, harmMillis, chance.nextBoolean() ? MAX_LOOKS : 0);
  }

  private void saveStateless(SimNode other, SplittableRandom chance, long harmMillis, int looks) {
    var found = cluster.serving().stream().filter(SnapshotOperator::isStateless).findFirst();
    if (looks == 0 || found.isPresent()) {
      saveNow(looks == 0 ? other : found.get(), chance, harmMillis);
    } else {
      after(LOOK_MILLIS, () -> saveStateless(other, chance, harmMillis, looks - 1));
    }
  }

  private static boolean isStateless(SimNode node) {
    var up = node.up();
    return up != null && isStateless(up);
  }

  /// Whether a node has lost its state, replaces it, or was added and has not received one. Its
  /// engine has a received state before the state machine has loaded it.
  private static boolean isStateless(Node node) {
    return node.defaultShard().replica().lacksState()
        || node.defaultShard().replica().renewing()
        || node.defaultShard().stateMachine().engine().mark() == 0;
  }

  private void saveNow(SimNode node, SplittableRandom chance, long harmMillis) {
    var up = node.up();
    if (up == null) {
      return;
    }
    var bases = saves.stream().filter(each -> each.node == node && each.saved != null).toList();
    var base =
        bases.isEmpty() || chance.nextBoolean() ? null : bases.get(chance.nextInt(bases.size()));
    var save = new Save(node, up, "s" + (saves.size() + 1), base);
    saves.add(save);
    harm(node, chance, harmMillis);
    var later = chance.split();
    var env = node.env();
    if (env != null) {
      env.loop().post(() -> save.stateless = isStateless(up));
    }
    up.defaultShard()
        .snapshots()
        .save(
            save.name,
            base == null ? "" : base.name,
            true,
            Reply.from(saved -> saved(save, up, saved, later), why -> refused(save, why)));
    // Examines the remaining files if the member stopped during the save.
    after(
        harmMillis + MAX_WAIT_MILLIS,
        () -> {
          if (!save.answered) {
            examine(save, later);
          }
        });
  }

  private void after(long millis, Runnable task) {
    simulation.world().after(Duration.ofMillis(millis), task);
  }

  /// May inject a fault into the save, of a kind that the seed has enabled.
  private void harm(SimNode node, SplittableRandom chance, long harmMillis) {
    var env = node.env();
    var disk = simulation.disk(node.name());
    int operation = 1 + chance.nextInt(MAX_OPERATIONS);
    int kind = chance.nextInt(8);
    boolean power = kind == 0 && swarm.has(SwarmToggle.POWER_CUTS);
    if (env != null && (power || (kind == 1 && swarm.has(SwarmToggle.KILLS)))) {
      env.atMark(
          BEGINS,
          () -> {
            cluster.dieAt(node, operation, power);
            after(harmMillis, () -> cluster.start(node));
          });
    } else if (kind == 2 && swarm.has(SwarmToggle.BAD_DISKS)) {
      switch (chance.nextInt(3)) {
        case 0 -> disk.failSyncs(DIRECTORY, 1);
        case 1 -> disk.failReads(DIRECTORY, 1);
        default -> disk.failWrites(DIRECTORY, 1);
      }
    } else if (env != null && kind == 3 && swarm.has(SwarmToggle.FULL_DISKS)) {
      env.atMark(
          BEGINS,
          () -> {
            cluster.fill(node, 10L * operation);
            after(
                harmMillis,
                () -> {
                  cluster.spare(node);
                  cluster.start(node);
                });
          });
    }
  }

  /// Checks the position of a finished save. Runs on the member's loop.
  private void saved(Save save, Node up, NodeSnapshots.Saved saved, SplittableRandom chance) {
    save.answered = true;
    save.saved = saved;
    story.accept(save + " is " + saved);
    simulation.note(saved.index());
    Violation.unless(
        !save.stateless, WHOLE, () -> save + " was saved, but the member had no state");
    Violation.unless(
        saved.index() >= save.least && saved.index() <= replay.size(),
        POSITION,
        () ->
            "%s is of entry %d, %d was applied before".formatted(save, saved.index(), save.least));
    hash(save, up, saved.index());
    after(chance.nextLong(MAX_WAIT_MILLIS), () -> examine(save, chance));
  }

  /// Computes the member's own keyspace hash at the position, unless a later compaction prevents
  /// it.
  private void hash(Save save, Node up, long index) {
    var env = save.node.env();
    var step = replay.step(index);
    var store = up.defaultShard().stateMachine().store();
    if (env == null || store.reloading() || store.compactRevision() != step.compactRevision()) {
      return;
    }
    var hash = store.hash(step.revision());
    env.workers()
        .run(
            Lane.BACKGROUND,
            () -> {
              try {
                return Optional.of(hash.get());
              } catch (CorruptionError | FileException _) {
                return Optional.<KeyspaceHash>empty();
              }
            },
            env.loop(),
            found -> save.hash = found.orElse(null));
  }

  private void refused(Save save, ConcordException why) {
    save.answered = true;
    story.accept(save + " is refused: " + why.code());
    simulation.note(why.code().name().hashCode());
    boolean disk =
        swarm.has(SwarmToggle.BAD_DISKS)
            || swarm.has(SwarmToggle.FULL_DISKS)
            || simulation.disk(save.node.name()).wasDamaged();
    boolean right =
        switch (why.code()) {
          case NOT_SUPPORTED_FOR_WITNESS -> save.node.witness();
          // A save waits among the linearizable reads, whose queue can be short.
          case TOO_MANY_REQUESTS ->
              swarm.config().maxPending() < NodeConfig.DEFAULT.maxPending()
                  || saves.stream().anyMatch(each -> each != save && each.node == save.node);
          case UNHEALTHY, STOPPED -> true;
          // Faults can keep a member from its quorum, or a transaction from its end.
          case SNAPSHOT_FAILED ->
              disk || String.valueOf(why.getMessage()).contains("could lack acknowledged writes");
          case SNAPSHOT_NO_SPACE, SNAPSHOT_BASE -> disk;
          default -> false;
        };
    Violation.unless(right, REFUSAL, () -> save + " is refused: " + why.getMessage());
    var left = SnapshotCopy.cached(simulation.disk(save.node.name()), List.of(save.name));
    Violation.unless(left.isEmpty(), NOTHING_LEFT, () -> save + " was refused and leaves files");
  }

  /// Verifies a copy of the snapshot, which may be damaged first. Restores the copy if it is
  /// intact.
  private void examine(Save save, SplittableRandom chance) {
    var disk = simulation.disk(save.node.name());
    var copy = copy(save, disk, chance);
    boolean damage = save.saved != null && !copy.isEmpty() && chance.nextInt(3) == 0;
    var original = copy.copy();
    var harm = damage ? copy.damage(chance) : null;
    var restored = new RestoredCluster(swarm, replay, chance, copy, save.name);
    var checkpoint = restored.verify();
    // A snapshot does not need all files of its base, so damage to a base may be harmless.
    Violation.unless(
        checkpoint == null
            || harm == null
            || !harm.file().startsWith(save.name + "/")
            || (swarm.has(SwarmToggle.ENCRYPTION) && restored.readsLike(original)),
        RestoredCluster.REFUSED,
        () -> save + " passes for whole: " + harm);
    Violation.unless(
        checkpoint != null || damage || save.saved == null || disk.wasDamaged(),
        WHOLE,
        () -> save + " was saved, but is not whole");
    if (checkpoint != null) {
      var saved = save.saved;
      Violation.unless(
          checkpoint.mark() <= replay.size()
              && (saved == null || saved.index() == checkpoint.mark()),
          POSITION,
          () -> save + " is " + saved + ", but states entry " + checkpoint.mark());
      restored.run(checkpoint, save.hash);
      simulation.reached("operator/restored");
    } else {
      simulation.reached(damage ? "operator/damage-refused" : "operator/unfinished-refused");
    }
    simulation.note(restored.trace());
    story.accept(
        "%s %s".formatted(save, checkpoint == null ? "is not whole" : "founds " + restored.size()));
  }

  private static SnapshotCopy copy(Save save, SimDisk disk, SplittableRandom chance) {
    boolean durable = save.saved != null || chance.nextBoolean();
    return durable
        ? SnapshotCopy.durable(disk, save.chain())
        : SnapshotCopy.cached(disk, save.chain());
  }
}
