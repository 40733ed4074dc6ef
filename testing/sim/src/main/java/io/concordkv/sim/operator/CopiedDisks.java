package io.concordkv.sim.operator;

import io.concordkv.backup.repository.BackupForks;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.sim.standby.SimSite;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// The end of a run without a standby: the operator copies the disks of a cluster and its
/// repository. The copy of the disks runs as a clone. Then one of the copies replaces its original,
/// or a clone writes to the copy of the repository, which is then copied into the original.
final class CopiedDisks {
  private static final String ONE_WRITER = "operator.one-writer";
  private static final String LOST_WRITES = "operator.lost-writes";
  private static final Duration STEP = Duration.ofMillis(20);
  private static final Duration POLL = Duration.ofMillis(500);
  private static final int MAX_POLLS = 80;
  private static final Duration SETTLING = Duration.ofSeconds(9);

  private final Simulation simulation;
  private final SiteOperator site;
  private final OperatedCluster cluster;
  private final NodeConfig config;
  private final Consumer<Duration> work;
  private final Consumer<String> story;
  private final RandomGenerator random;

  /// @param work lets clients write for a time, and checks the clusters
  CopiedDisks(
      Simulation simulation,
      SiteOperator site,
      NodeConfig config,
      Consumer<Duration> work,
      Consumer<String> story) {
    this.simulation = simulation;
    this.site = site;
    this.config = config;
    this.work = work;
    this.story = story;
    cluster = site.cluster;
    random = simulation.random("copies");
  }

  void run() {
    adopt();
    var disks = cluster.site.copyDisks();
    var objects = cluster.target.mounted().objects;
    var saved = new TreeMap<>(objects);
    simulation.runFor(Duration.ofMillis(random.nextBoolean() ? 0 : random.nextInt(3000)));
    runClone(disks);
    if (simulation.random("forks").nextInt(3) == 0) {
      fork(disks, saved);
    } else if (random.nextBoolean()) {
      revertDisks(disks);
    } else {
      story.accept("the repository is reverted");
      objects.clear();
      objects.putAll(saved);
      awaitSaved();
      simulation.reached("operator/repository-reverted");
    }
    work.accept(Duration.ofSeconds(2));
    site.promises.checkNewest();
    site.promises.checkNoFork();
  }

  private void adopt() {
    var schedule =
        new BackupSchedule(
            OperatedCluster.TARGET, 3_600_000, 3_600_000, 400, cluster.nowMillis(), 0, true);
    site.promises.inherited();
    site.promises.unscheduled();
    cluster.<Boolean>ask(
        (node, reply) -> node.backups().schedule(schedule.name(), _ -> schedule, reply));
    awaitSaved();
  }

  private void awaitSaved() {
    long since = cluster.nowMillis() + 1000;
    var state = state(cluster);
    for (int i = 0; i < MAX_POLLS && !isSaved(state, since); i++) {
      simulation.runFor(POLL);
      state = state(cluster);
    }
    Violation.unless(isSaved(state, since), "operator.progress", "no backup follows: " + state);
  }

  private static boolean isSaved(TargetState state, long sinceMillis) {
    return state.error().isEmpty() && state.savedMillis() > sinceMillis;
  }

  private static TargetState state(OperatedCluster of) {
    var backups = of.node().backups();
    of.<Boolean>ask((_, reply) -> backups.refresh(reply));
    return backups.table().state(OperatedCluster.TARGET);
  }

  /// The clone has the addresses of its original, so it runs in a simulation of its own.
  private OperatedCluster runBeside(SimSite.DiskImage disks, MountedTarget target) {
    story.accept("a clone of " + cluster.site.name + " starts");
    var other = new Simulation(random.nextLong()).withoutFaultSites();
    other.runFor(Duration.ofNanos(simulation.nanos()));
    var clone = new OperatedCluster(other, cluster.site.name, disks.files().size(), config, target);
    clone.site.startFrom(disks);
    var writers = new KeyWriters(other, List.of(clone));
    writers.active = true;
    long end = simulation.nanos() + SETTLING.toNanos();
    while (simulation.nanos() < end) {
      other.runFor(STEP);
      simulation.runFor(STEP);
    }
    writers.pause();
    return clone;
  }

  private void runClone(SimSite.DiskImage disks) {
    var clone = runBeside(disks, cluster.target);
    var ofClone = state(clone).error();
    var ofOwner = state(cluster).error();
    Violation.unless(ofOwner.isEmpty(), ONE_WRITER, "beside a clone, the owner fails: " + ofOwner);
    Violation.unless(
        ofClone.contains("another copy"), ONE_WRITER, "the clone is not stopped: " + ofClone);
    Violation.unless(
        refusal(clone::save).contains("another copy"), ONE_WRITER, "the clone saves a backup");
    work.accept(Duration.ofSeconds(2));
    site.promises.checkNewest();
    simulation.reached("operator/cloned");
  }

  /// Empty if the call succeeds.
  private static String refusal(Supplier<?> call) {
    try {
      var _ = call.get();
      return "";
    } catch (ConcordException | BackupException refused) {
      return String.valueOf(refused.getMessage());
    }
  }

  private void fork(SimSite.DiskImage disks, Map<String, Bytes> saved) {
    var copy = new MountedTarget();
    copy.mounted().objects.putAll(saved);
    var _ = runBeside(disks, copy);
    // The receipts of an idle owner contradict the clone only beyond the tolerance for clocks.
    simulation.runFor(Duration.ofSeconds(5));
    story.accept("the repository of the clone is copied into the original");
    var before = state(cluster);
    var repository = cluster.target.mounted().repository();
    copy.mounted().objects.forEach(cluster.target.mounted().objects::putIfAbsent);
    var asked = refusal(() -> RestorePoint.at(repository, "", RestorePoint.LATEST));
    Violation.unless(
        asked.contains(BackupForks.HEADLINE), BackupPromises.FORK, "a restore chooses a branch");
    var ofClone = copy.mounted().repository();
    var branches = BackupForks.of(repository).branches(before.current());
    // The branch of an idle owner is a part of the clone's, and so the shortest.
    var own =
        branches.stream()
            .filter(branch -> !refusal(() -> ofClone.summary(branch)).isEmpty())
            .findAny();
    site.promises.checkBranch(own.orElse(branches.getLast()), before.savedMillis());
    for (int i = 0; i < MAX_POLLS && state(cluster).error().isEmpty(); i++) {
      simulation.runFor(POLL);
    }
    Violation.unless(
        state(cluster).error().contains(BackupForks.HEADLINE),
        BackupPromises.FORK,
        "the schedule does not report the fork");
    adopt();
    simulation.reached("operator/forked");
  }

  private void revertDisks(SimSite.DiskImage disks) {
    story.accept("the disks of " + cluster.site.name + " are reverted");
    var backup = state(cluster).current();
    cluster.timeline.replaces(_ -> true);
    cluster.site.startFrom(disks);
    simulation.runFor(SETTLING);
    var error = state(cluster).error();
    Violation.unless(
        error.contains(backup), LOST_WRITES, "the schedule does not name " + backup + ": " + error);
    work.accept(Duration.ofMillis(500));
    adopt();
    simulation.reached("operator/disks-reverted");
  }
}
