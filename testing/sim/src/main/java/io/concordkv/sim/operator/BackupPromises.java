package io.concordkv.sim.operator;

import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.repository.BackupForks;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.ConcordException;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.sim.operator.MountedTarget.Volume;
import io.concordkv.sim.standby.SimSite;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Collects the reports of one site about its backups, and checks them by restores.
final class BackupPromises {
  static final String FORK = "operator.fork";
  private static final String SAVED = "operator.saved";
  private static final String POINT = "operator.point";

  /// The last index of a backup may lack the writes since the last poll.
  private static final long POLL_MILLIS = 1500;

  private final OperatedCluster cluster;
  private final RandomGenerator random;
  private final Consumer<String> story;
  private final List<Promise> promises = new ArrayList<>();

  /// Times at which the target was away.
  private final List<Long> outages = new ArrayList<>();

  /// The volumes with backups of an earlier cluster, whose data the present one never got.
  private final List<Volume> foreign = new ArrayList<>();

  /// The volume with the first backup of the present schedule.
  private @Nullable Volume home;

  private long reportedMillis;

  /// The volume has all writes from before `millis`.
  private record Promise(Volume volume, String backup, long millis, boolean scheduled) {}

  BackupPromises(OperatedCluster cluster, RandomGenerator random, Consumer<String> story) {
    this.cluster = cluster;
    this.random = random;
    this.story = story;
  }

  void wiped() {
    promises.stream().map(Promise::volume).distinct().forEach(foreign::add);
    unscheduled();
  }

  /// The cluster has got data by a restore or as a standby, and may be the heir of the lost one.
  void inherited() {
    foreign.clear();
  }

  void unscheduled() {
    home = null;
  }

  /// Allows the pruning of the mounted volume.
  void keeps(long periodMillis) {
    var volume = cluster.target.mounted();
    volume.keptFromMillis = Math.max(volume.keptFromMillis, cluster.nowMillis() - periodMillis);
  }

  void saved(String backup, long startMillis) {
    Violation.unless(
        cluster.timeline.servedAt(startMillis) || cluster.status().role().serves(),
        SAVED,
        cluster.site.name + " is not the primary, but saves its data as the present state");
    add(new Promise(cluster.target.mounted(), backup, startMillis, false));
  }

  private void add(Promise promise) {
    story.accept(describe(promise));
    Violation.unless(
        !foreign.contains(promise.volume),
        "operator.owner",
        describe(promise) + ", in the repository of the lost cluster");
    promises.add(promise);
  }

  private String describe(Promise promise) {
    return "%s of %s has saved up to %d in %s"
        .formatted(
            promise.scheduled ? "the schedule" : "a save",
            cluster.site.name,
            OperatorRun.shown(promise.millis),
            promise.backup);
  }

  /// Reads the status of the schedule.
  void look() {
    if (cluster.target.isAway()) {
      outages.add(cluster.nowMillis());
    }
    var node = cluster.node();
    try {
      cluster.<Boolean>ask((_, reply) -> node.backups().refresh(reply));
    } catch (ConcordException _) {
      return;
    }
    var schedule = node.backups().table().schedules().get(OperatedCluster.TARGET);
    var state = node.backups().table().state(OperatedCluster.TARGET);
    if (schedule == null) {
      return;
    }
    keeps(schedule.keepMillis());
    if (!state.error().isEmpty()) {
      story.accept("the schedule of " + cluster.site.name + " fails: " + state.error());
    } else if (state.savedMillis() > reportedMillis) {
      reportedMillis = state.savedMillis();
      if (home == null) {
        home =
            cluster.target.volumes.stream()
                .filter(each -> !each.store.list(state.current()).isEmpty())
                .findFirst()
                .orElse(cluster.target.mounted());
      }
      var promise = new Promise(home, state.current(), reportedMillis, true);
      Violation.unless(
          reportedMillis <= home.awayMillis,
          "operator.target",
          describe(promise)
              + ", but its repository is away since "
              + OperatorRun.shown(home.awayMillis));
      add(promise);
    }
  }

  void checkNewest() {
    if (!promises.isEmpty()) {
      check(promises.getLast());
    }
  }

  /// Commands without a copy of the disks cause no fork.
  void checkNoFork() {
    for (var volume : cluster.target.volumes) {
      if (!volume.store.list("backups").isEmpty()) {
        var fork = BackupForks.of(volume.repository()).problem();
        Violation.unless(fork.isEmpty(), FORK, "without a clone, " + fork.orElse(""));
      }
    }
  }

  /// Fails unless a branch restores all writes of this cluster from before a time.
  void checkBranch(String branch, long millis) {
    var volume = cluster.target.mounted();
    var point = RestorePoint.at(volume.repository(), branch, RestorePoint.LATEST);
    compare(FORK, "the branch " + branch + " is that of the owner", volume, point, millis);
  }

  /// Checks an earlier report, and some listed times.
  void checkEarlier() {
    var kept = promises.stream().filter(each -> each.millis >= each.volume.keptFromMillis).toList();
    if (!kept.isEmpty()) {
      var promise = kept.get(random.nextInt(kept.size()));
      check(promise);
      checkTime(promise.volume, random.nextLong(kept.getFirst().millis, cluster.nowMillis() + 1));
      for (int i = 0; i < Math.min(2, outages.size()); i++) {
        checkTime(promise.volume, outages.remove(random.nextInt(outages.size())) - 1);
      }
    }
  }

  private void check(Promise promise) {
    var repository = promise.volume.repository();
    RestorePoint point;
    try {
      boolean listed = repository.backups().contains(promise.backup);
      if (promise.millis < promise.volume.keptFromMillis) {
        point = RestorePoint.at(repository, "", RestorePoint.LATEST);
      } else if (promise.scheduled) {
        // The first state of a backup has the time of its completion.
        long first = listed ? repository.first(promise.backup).millis() : 0;
        point = RestorePoint.at(repository, "", Math.max(first, promise.millis));
      } else {
        point = RestorePoint.at(repository, promise.backup, RestorePoint.LATEST);
      }
    } catch (BackupException failed) {
      throw new Violation(SAVED, describe(promise) + ", but " + failed.reason());
    }
    compare(SAVED, describe(promise), promise.volume, point, promise.millis);
  }

  private void checkTime(Volume volume, long millis) {
    RestorePoint point;
    try {
      point = RestorePoint.at(volume.repository(), "", millis);
    } catch (BackupException failed) {
      Violation.unless(failed.kind() != BackupException.Kind.DAMAGED, POINT, failed.reason());
      return;
    }
    if (point.gap().isEmpty()) {
      boolean passed =
          promises.stream()
              .anyMatch(
                  each -> each.backup.equals(point.backup()) && each.millis >= point.millis());
      compare(
          POINT,
          cluster.site.name + " has no gap at " + OperatorRun.shown(millis),
          volume,
          point,
          point.millis() - (passed ? 0 : POLL_MILLIS));
    }
  }

  private void compare(String check, String report, Volume volume, RestorePoint point, long from) {
    var trial =
        new OperatedCluster(
            new Simulation(1).withoutFaultSites(),
            "trial",
            1,
            NodeConfig.builder().wal(SimSite.SMALL_LOG).build());
    trial.site.start();
    String difference;
    try {
      trial.restore(volume.store, point, RestoreDestination.Scope.EMPTY_CLUSTER, false);
      difference =
          cluster.timeline.difference(
              from, Math.max(from, point.millis()), trial.read().orElseThrow());
    } catch (ConcordException failed) {
      difference = "it fails: " + failed.getMessage();
    }
    story.accept("checked: " + report);
    Violation.unless(
        difference.isEmpty(),
        check,
        "%s, but in the restore of %s as of %d, %s"
            .formatted(report, point.backup(), OperatorRun.shown(point.millis()), difference));
  }
}
