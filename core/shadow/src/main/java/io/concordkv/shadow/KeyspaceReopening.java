package io.concordkv.shadow;

import io.concordkv.proto.v1.ShadowReport;

/// Undoes a rollback while etcd is unchanged. Clients may already point to that etcd, so it is
/// fenced first, and becomes the old etcd of a switch.
///
/// @param compare fails if etcd has other users or further leases
public record KeyspaceReopening(ShadowOperator operator, EtcdAccess etcd, Runnable compare) {
  public void run() throws InterruptedException {
    var report = operator.current().getReport();
    if (!ShadowReports.hasReturned(report)) {
      throw ShadowObstacle.unchanged(
          "there is no rollback to undo: the shadow is " + ShadowReports.phase(report));
    }
    requireUnchanged(report);
    operator
        .terminal()
        .confirm(
            "This stops all writes of the etcd at %s, with its alarm CORRUPT, and opens the keyspace."
                .formatted(String.join(",", etcd.endpoints())));
    var host = operator.host();
    var survey = new EtcdSurvey(host, etcd, report);
    var fence =
        EtcdFence.of(etcd.any(), report.getEtcdCluster(), report.getId(), host.random().nextInt());
    try {
      open(report, survey, fence);
    } catch (RuntimeException failure) {
      throw failure instanceof ShadowObstacle
          ? failure
          : new ShadowObstacle(
              ShadowObstacle.Outcome.UNKNOWN,
              host.describe(failure)
                  + ". etcd may be fenced. Repeat this command, or stay with etcd by `concord shadow rollback --force --lift-fence`");
    }
    operator
        .terminal()
        .say("The keyspace is open, and etcd is fenced. Point the clients to the keyspace now.");
    throw ShadowObstacle.incomplete(
        "etcd still serves stale reads. Run `concord shadow start --etcd=%s`, which checks its fence, and then stop etcd"
            .formatted(String.join(",", etcd.addresses())));
  }

  private void open(ShadowReport report, EtcdSurvey survey, EtcdFence fence)
      throws InterruptedException {
    try {
      fence.raise(survey.old());
      fence.prove(operator.host(), etcd, survey.old());
      requireUnchanged(report);
      var _ =
          operator
              .keyspace()
              .update(edit -> {
                ShadowOperator.requireSame(
                    edit.continues(report) && edit.report.getAttempt() == report.getAttempt());
                keepDoubt(edit.report);
                survey.addTo(edit.report);
                ShadowOperator.requireSame(edit.reopen());
                return true;
              });
    } catch (ShadowObstacle refused) {
      fence.lift();
      throw refused;
    }
  }

  /// The report has room for one old etcd.
  private void keepDoubt(ShadowReport.Builder report) {
    var old = report.getOldEtcd();
    if (old.getUnverified()
        || report.getUncheckedMembersCount() > 0
        || (report.getRunningMembersCount() > 0 && !old.getStopped())) {
      report.addLosses(
          ReplicatorEpoch.note(
              operator.host(),
              "no replicator has seen the earlier etcd stop, at "
                  + String.join(", ", report.getMemberAddressesList())));
    }
  }

  private void requireUnchanged(ShadowReport report) {
    var header = etcd.any().header();
    if (header.getClusterId() != report.getEtcdCluster()) {
      throw ShadowObstacle.unchanged(
          "--etcd names another cluster than the etcd of this keyspace, at "
              + String.join(",", report.getEtcdEndpointsList()));
    } else if (header.getRevision() != report.getSwitchedRevision()) {
      throw ShadowObstacle.unchanged(
          "etcd has changed since the rollback, from revision %d to %d. Migrate again with `concord shadow stop` and `concord shadow start`"
              .formatted(report.getSwitchedRevision(), header.getRevision()));
    }
    compare.run();
  }
}
