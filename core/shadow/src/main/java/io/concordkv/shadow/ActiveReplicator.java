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

  private final ReplicatorEpoch term;
  private final EtcdAccess etcd;
  private final ShadowCopy.Source copies;
  private final LeaseKeeper leases;
  private final OldMembers members;
  private final FenceGuard guard;
  private final boolean reversed;
  private @Nullable ShadowSwitch lastSwitch;

  ActiveReplicator(
      ReplicatorEpoch term, EtcdAccess etcd, ShadowCopy.Source copies, LeaseKeeper leases) {
    this.term = term;
    this.etcd = etcd;
    this.copies = copies;
    this.leases = leases;
    members = new OldMembers(term, etcd);
    guard = new FenceGuard(term, etcd, members);
    reversed = term.known().getReport().getReversed();
  }

  /// Returns when the shadow needs no replicator any more.
  void run() throws InterruptedException {
    try (var jobs = new ReplicatorJobs(term)) {
      // No report or rollback may rest on the probes of an earlier epoch.
      members.look();
      jobs.repeat("the check of the old etcd", OldMembers.ROUND, 0, members::look);
      jobs.repeat("the fence", OldMembers.ROUND, 0, guard::prove);
      jobs.repeat("the check of etcd's members and users", REPORT_PERIOD, 2, guard::inspect);
      if (term.phase() != Phase.SWITCHED) {
        follow(copies.open(term));
      }
      term.edit(report -> report.setLagMillis(0));
      term.forgetProblems();
      while (!report(jobs) || !ShadowReports.isOver(term.known().getReport())) {
        term.host.sleep(TICK);
      }
    }
    term.forgetProblems();
  }

  /// Returns after a switch.
  private void follow(ShadowCopy copy) throws InterruptedException {
    var direction = copy.direction();
    try (var jobs = new ReplicatorJobs(term)) {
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
      while (term.phase() != Phase.SWITCHED) {
        copy.report();
        term.problem("the renewal of leases", leases.problem());
        var _ = report(jobs);
        term.host.sleep(term.phase() == Phase.FENCING ? OldMembers.ROUND : REPORT_PERIOD);
      }
    }
    var report = term.known().getReport();
    if (report.getForced()) {
      throw new ReplicatorEpoch.Ended();
    }
    term.event(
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
            leases.hear(term.report());
          } catch (RuntimeException failure) {
            throw term.keyspace.classify(failure) == ShadowStore.Failure.NO_KEYSPACE
                ? new ReplicatorEpoch.Ended()
                : failure;
          }
        });
  }

  private void checkMarker() throws InterruptedException {
    long startNanos = term.host.nanos();
    var report = term.figures();
    if (RollbackMarker.isSet(etcd.any(), report)
        && etcd.any().header().getClusterId() == report.getEtcdCluster()) {
      long limit = RollbackMarker.revision(etcd.any(), report);
      var _ = term.update(edit -> edit.force(report.getEtcdCluster(), limit, term.host.millis()));
      throw new ReplicatorEpoch.Ended();
    }
    term.foundNoMarker(startNanos);
  }

  private void survey() throws InterruptedException {
    new EtcdSurvey(term.host, etcd, term.figures()).warn(term, etcd);
  }

  private void align(ShadowCopy copy) throws InterruptedException {
    if (term.phase() != Phase.FENCING) {
      copy.measure();
      copy.direction().align(ShadowDirection.Care.USUAL);
    }
  }

  private void execute(ShadowCopy copy) throws InterruptedException {
    var request = term.known().getReport();
    if (ShadowReports.isSwitching(request)) {
      if (lastSwitch == null || !lastSwitch.isOf(request)) {
        lastSwitch = new ShadowSwitch(term, request, etcd, copy, members);
      }
      lastSwitch.run();
      if (term.phase() != Phase.SWITCHED) {
        term.event("aborted the switch: " + term.known().getReport().getAbortReason());
      }
    }
    if (term.phase() == Phase.ABORTING) {
      liftFences();
      var _ = term.update(ShadowEdit::endAbort);
    }
  }

  /// Lifts the fences of aborted switches. The call that raises one may arrive after the abort.
  private void liftFences() throws InterruptedException {
    var report = term.known().getReport();
    if (report.getAttempt() == 0) {
      return;
    }
    // A later switch has another alarm, so the list must be older than the phase.
    var alarms = EtcdFence.active(etcd.any(), report.getId());
    if (!alarms.isEmpty()) {
      var phase = term.report().getReport().getPhase();
      if (phase != Phase.FENCING && phase != Phase.SWITCHED) {
        alarms.forEach(etcd.any()::disarm);
        term.event("lifted the fence of etcd");
      }
    }
  }
}
