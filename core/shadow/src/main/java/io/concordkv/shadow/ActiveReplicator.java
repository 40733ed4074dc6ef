package io.concordkv.shadow;

import io.concordkv.proto.v1.ShadowReport.Phase;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The jobs of the replicator that owns a shadow.
final class ActiveReplicator {
  private static final Duration REPORT_PERIOD = Duration.ofSeconds(1);
  private static final Duration POLL = Duration.ofMillis(50);
  private static final Duration TICK = Duration.ofMillis(500);
  private static final Duration ALIGN_PERIOD = Duration.ofSeconds(5);
  private static final Duration SURVEY_PERIOD = Duration.ofSeconds(30);

  /// Periodic reads take at most a twentieth of the time, however large the stores are.
  private static final int SLOWDOWN = 20;

  private final ReplicatorEpoch epoch;
  private final EtcdAccess etcd;
  private final ShadowCopy.Source copies;
  private final LeaseKeeper leases;
  private final OldMembers members;
  private final FenceGuard guard;
  private final boolean reversed;

  /// The last attempt to switch, which a repetition of its request continues, or null.
  private @Nullable ShadowSwitch lastSwitch;

  ActiveReplicator(
      ReplicatorEpoch epoch, EtcdAccess etcd, ShadowCopy.Source copies, LeaseKeeper leases) {
    this.epoch = epoch;
    this.etcd = etcd;
    this.copies = copies;
    this.leases = leases;
    members = new OldMembers(epoch, etcd);
    guard = new FenceGuard(epoch, etcd, members);
    reversed = epoch.known().getReport().getReversed();
  }

  /// Returns when the shadow needs no replicator any more.
  void run() throws InterruptedException {
    try (var jobs = new ReplicatorJobs(epoch)) {
      // No report or rollback may rest on the probes of an earlier epoch.
      members.look();
      jobs.repeat("the check of the old etcd", OldMembers.ROUND, 0, members::look);
      jobs.repeat("the fence", OldMembers.ROUND, 0, guard::prove);
      jobs.repeat("the check of etcd's members and users", REPORT_PERIOD, 2, guard::inspect);
      if (epoch.phase() != Phase.SWITCHED) {
        follow(copies.open(epoch));
      }
      epoch.edit(report -> report.setLagMillis(0));
      epoch.forgetProblems();
      while (!report(jobs) || !ShadowReports.isOver(epoch.known().getReport())) {
        epoch.host.sleep(TICK);
      }
    }
    epoch.forgetProblems();
  }

  /// Returns after a switch.
  private void follow(ShadowCopy copy) throws InterruptedException {
    var direction = copy.direction();
    try (var jobs = new ReplicatorJobs(epoch)) {
      if (reversed) {
        jobs.start("the removal of fences", ALIGN_PERIOD, guard::lift);
        jobs.start("the check for a forced rollback", TICK, this::checkMarker);
      } else {
        jobs.repeat("the survey of members", SURVEY_PERIOD, 0, this::survey);
        jobs.repeat("the removal of fences", ALIGN_PERIOD, 0, this::liftFences);
      }
      jobs.repeat(ReplicatorJobs.COPY, POLL, 0, direction::copy);
      jobs.repeat("the check of revisions", TICK, 0, direction::tick);
      jobs.repeat("the copy of leases and users", ALIGN_PERIOD, 2, () -> align(copy));
      jobs.repeat("the comparison", REPORT_PERIOD, SLOWDOWN, copy::sample);
      jobs.repeat("the switch", POLL, 0, () -> execute(copy));
      while (epoch.phase() != Phase.SWITCHED) {
        copy.report();
        epoch.problem("the renewal of leases", leases.problem());
        var _ = report(jobs);
        epoch.host.sleep(epoch.phase() == Phase.FENCING ? OldMembers.ROUND : REPORT_PERIOD);
      }
    }
    var report = epoch.known().getReport();
    if (report.getForced()) {
      throw new ReplicatorEpoch.Ended();
    }
    epoch.event(
        "switched to %s at revision %d, after a pause of %d ms"
            .formatted(
                reversed ? "etcd" : "the keyspace",
                report.getSwitchedRevision(),
                report.getPauseMillis()));
  }

  private boolean report(ReplicatorJobs jobs) throws InterruptedException {
    return jobs.attempt(
        "the report",
        () -> {
          try {
            leases.hear(epoch.report());
          } catch (RuntimeException failure) {
            throw epoch.keyspace.classify(failure) == ShadowStore.Failure.NO_KEYSPACE
                ? new ReplicatorEpoch.Ended()
                : failure;
          }
        });
  }

  private void checkMarker() throws InterruptedException {
    long startNanos = epoch.host.nanos();
    var report = epoch.figures();
    if (RollbackMarker.isSet(etcd.any(), report)
        && etcd.any().header().getClusterId() == report.getEtcdCluster()) {
      long limit = RollbackMarker.revision(etcd.any(), report);
      var _ = epoch.update(edit -> edit.force(report.getEtcdCluster(), limit, epoch.host.millis()));
      throw new ReplicatorEpoch.Ended();
    }
    epoch.foundNoMarker(startNanos);
  }

  private void survey() throws InterruptedException {
    new EtcdSurvey(epoch.host, etcd, epoch.figures()).warn(epoch, etcd);
  }

  private void align(ShadowCopy copy) throws InterruptedException {
    if (epoch.phase() != Phase.FENCING) {
      copy.measure();
      copy.direction().align(ShadowDirection.Care.USUAL);
    }
  }

  private void execute(ShadowCopy copy) throws InterruptedException {
    var request = epoch.known().getReport();
    if (ShadowReports.isSwitching(request)) {
      if (lastSwitch == null || !lastSwitch.isOf(request)) {
        lastSwitch = new ShadowSwitch(epoch, request, etcd, copy, members);
      }
      lastSwitch.run();
      if (epoch.phase() != Phase.SWITCHED) {
        epoch.event("aborted the switch: " + epoch.known().getReport().getAbortReason());
      }
    }
    if (epoch.phase() == Phase.ABORTING) {
      liftFences();
      var _ = epoch.update(ShadowEdit::endAbort);
    }
  }

  /// Lifts the fences of aborted switches. The call that raises one may arrive after the abort.
  private void liftFences() throws InterruptedException {
    var report = epoch.known().getReport();
    if (report.getAttempt() == 0) {
      return;
    }
    // A later switch has another alarm, so the list must be older than the phase.
    var alarms = EtcdFence.active(etcd.any(), report.getId());
    if (!alarms.isEmpty()) {
      var phase = epoch.report().getReport().getPhase();
      if (phase != Phase.FENCING && phase != Phase.SWITCHED) {
        alarms.forEach(etcd.any()::disarm);
        epoch.event("lifted the fence of etcd");
      }
    }
  }
}
