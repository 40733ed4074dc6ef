package io.concordkv.shadow;

import io.concordkv.base.Bytes;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import java.time.Duration;

/// The next state of a shadow, and all transitions to it. It begins as a copy of the stored state,
/// and replaces it only if that is unchanged. A transition returns false if it does not apply.
///
/// | direction | phase | keyspace | transitions |
/// |---|---|---|---|
/// | none | | `OPEN` | `start`, `reverse` |
/// | from etcd | `LOADING` | `LOADING` | `follow`, `stop` |
/// | | `FOLLOWING` | `FOLLOWING` | `request`, `reload`, `stop` |
/// | | `COMPARING` | `FOLLOWING` | `fence`, `abort`, `reload` |
/// | | `FENCING` | `FOLLOWING` | `commit`, `abort`, `reload` |
/// | | `ABORTING` | `FOLLOWING` | `endAbort`, `reload`, `stop` |
/// | | `SWITCHED` | `OPEN` | `reverse`, `force`, `stop` |
/// | to etcd | `FOLLOWING` | `OPEN` | `request`, `reverse`, `force`, `stop` |
/// | | `COMPARING` | `OPEN` | `fence`, `abort`, `force` |
/// | | `FENCING` | `CLOSED` | `commit`, `abort`, `force` |
/// | | `SWITCHED` | `CLOSED` | `reopen`, `force`, `stop` |
/// | either | `STOPPING` | `LOADING` | `endStop` |
/// | a copy | `STOPPING` | `CLOSED` | `openCopy`, `stop` |
public final class ShadowEdit {
  public final ShadowReport.Builder report;
  final ShadowStatus before;

  /// The number of the replicator's epoch, or 0 if no replicator owns the shadow.
  long owner;

  /// The access that clients get.
  private ShadowMode mode;

  /// Whether the keyspace takes its users from etcd.
  private boolean copiesUsers;

  /// The revision that the keyspace must have for this edit to apply, or 0 for any.
  private long ifRevision;

  /// Whether the keyspace has no shadow afterwards.
  private boolean ends;

  ShadowEdit(ShadowStatus before) {
    this.before = before;
    report = ShadowReports.upgraded(before).toBuilder();
    mode = ShadowMode.valueOf(before.getMode());
    copiesUsers = before.getCopiesUsers();
    owner = before.getOwner();
  }

  ShadowCommand command() {
    var bytes = ends ? Bytes.EMPTY : Bytes.wrap(report.build().toByteArray());
    return new ShadowCommand.Update(
        owner, before.getVersion(), ifRevision, mode, copiesUsers, 0, bytes);
  }

  Phase phase() {
    return report.getPhase();
  }

  boolean isOpen() {
    return mode == ShadowMode.OPEN;
  }

  /// Whether no command has ended or replaced the shadow that `earlier` describes.
  boolean continues(ShadowReport earlier) {
    return ShadowReports.isSameShadow(report, earlier);
  }

  private boolean enter(boolean allowed, Phase phase, ShadowMode next) {
    if (allowed) {
      report.setPhase(phase);
      mode = next;
    }
    return allowed;
  }

  private void name(ShadowHost host, EtcdAccess etcd, long cluster) {
    report
        .setId(host.random().nextInt(1, Integer.MAX_VALUE))
        .setStartedMillis(host.millis())
        .setEtcdCluster(cluster)
        .addAllEtcdEndpoints(etcd.endpoints());
  }

  public boolean start(ShadowHost host, EtcdAccess etcd, long cluster, boolean withUsers) {
    name(host, etcd, cluster);
    copiesUsers = withUsers;
    return enter(before.getVersion() == 0, Phase.LOADING, ShadowMode.LOADING);
  }

  /// The new owner excludes the commands that were sent for an earlier base.
  public boolean beginBase() {
    owner = ReplicatorEpoch.nextOwner(owner);
    return phase() == Phase.LOADING;
  }

  public boolean follow() {
    return enter(phase() == Phase.LOADING, Phase.FOLLOWING, ShadowMode.FOLLOWING);
  }

  /// Aborts a switch, too. The replicator lifts its fence later.
  public boolean reload(String reason) {
    if (ShadowReports.isSwitching(report)) {
      report.setAbortReason(reason);
    }
    return enter(mode == ShadowMode.FOLLOWING, Phase.LOADING, ShadowMode.LOADING);
  }

  boolean request(Duration maxPause, boolean passwordsAreSet) {
    report
        .setAttempt(report.getAttempt() + 1)
        .setMaxPauseMillis(maxPause.toMillis())
        .setPasswordsAreSet(passwordsAreSet)
        .clearAbortReason();
    return enter(phase() == Phase.FOLLOWING, Phase.COMPARING, mode);
  }

  boolean fence(long nowMillis) {
    report.setSwitchedMillis(nowMillis);
    return enter(
        phase() == Phase.COMPARING, Phase.FENCING, report.getReversed() ? ShadowMode.CLOSED : mode);
  }

  /// The commit point of a switch or a rollback.
  boolean commit(long revision, long pauseMillis) {
    ifRevision = revision;
    report.setSwitchedRevision(revision).setPauseMillis(pauseMillis).setLagMillis(0).clearProblem();
    if (!report.getReversed()) {
      report.addAllRunningMembers(report.getMemberAddressesList());
    }
    return enter(
        phase() == Phase.FENCING, Phase.SWITCHED, report.getReversed() ? mode : ShadowMode.OPEN);
  }

  boolean abort(String reason) {
    boolean reversed = report.getReversed();
    report.setAbortReason(ReplicatorEpoch.shorten(reason));
    return enter(
        ShadowReports.isSwitching(report),
        phase() == Phase.FENCING && !reversed ? Phase.ABORTING : Phase.FOLLOWING,
        reversed ? ShadowMode.OPEN : mode);
  }

  boolean endAbort() {
    return enter(phase() == Phase.ABORTING, Phase.FOLLOWING, mode);
  }

  /// Begins reverse replication to the etcd with `header`. The report keeps all that it has about
  /// the old etcd, and the earlier differences.
  boolean reverse(ShadowHost host, EtcdAccess etcd, ResponseHeader header) {
    ReplicatorEpoch.closeDifferences(report);
    report
        .setReversed(true)
        .setBases(1)
        .setFollowingSinceMillis(host.millis())
        .setEtcdRevision(header.getRevision())
        .clearEtcdEndpoints()
        .clearProblem()
        .clearWarnings()
        .clearAbortReason()
        .clearLagMillis()
        .clearCheckedRevisions()
        .clearComparedResponses()
        .clearComparedKeys()
        .clearSwitchedMillis()
        .clearSwitchedRevision()
        .clearPauseMillis();
    name(host, etcd, header.getClusterId());
    owner = 0;
    copiesUsers = false;
    return enter(isOpen(), Phase.FOLLOWING, mode);
  }

  /// Closes the keyspace, whatever `cluster` lacks. That is the target of reverse replication, or
  /// the old etcd.
  ///
  /// @param limit its highest possible copied revision. An older copy may have the same cluster id
  boolean force(long cluster, long limit, long nowMillis) {
    if (ShadowReports.hasReturned(report)) {
      report.setForced(report.getForced() || limit < report.getSwitchedRevision());
      report.setSwitchedRevision(Math.min(limit, report.getSwitchedRevision()));
      return cluster == report.getEtcdCluster();
    }
    boolean allowed = ShadowReports.hasClients(report);
    if (!report.getReversed() || cluster != report.getEtcdCluster()) {
      report.setEtcdCluster(cluster).setEtcdRevision(report.getOldEtcd().getRevision());
      report.clearEtcdEndpoints().addAllEtcdEndpoints(report.getMemberAddressesList());
    }
    if (cluster == report.getOldEtcd().getCluster()) {
      report.clearMemberAddresses().clearRunningMembers().clearUncheckedMembers();
      report.getOldEtcdBuilder().clearUnverified();
    }
    report
        .setReversed(true)
        .setForced(true)
        .setSwitchedMillis(nowMillis)
        .setEtcdRevision(Math.min(limit, report.getEtcdRevision()))
        .setSwitchedRevision(report.getEtcdRevision())
        .clearPauseMillis()
        .clearLagMillis()
        .clearProblem();
    owner = 0;
    return enter(allowed, Phase.SWITCHED, ShadowMode.CLOSED);
  }

  /// Undoes a rollback, after its etcd has been surveyed and fenced.
  boolean reopen() {
    boolean allowed = ShadowReports.hasReturned(report);
    ReplicatorEpoch.closeDifferences(report);
    report.setReversed(false).setForced(false);
    report.clearRunningMembers().addAllRunningMembers(report.getMemberAddressesList());
    report.getOldEtcdBuilder().setRevision(report.getSwitchedRevision());
    owner = 0;
    return enter(allowed, Phase.SWITCHED, ShadowMode.OPEN);
  }

  /// An open keyspace only loses its report. Otherwise `cleaner` must delete the keys.
  boolean stop(long cleaner) {
    owner = cleaner;
    ends = isOpen();
    return enter(
        !ShadowReports.isSwitching(report), Phase.STOPPING, ends ? mode : ShadowMode.LOADING);
  }

  boolean openCopy() {
    ends = true;
    return enter(ShadowReports.isCopy(before), Phase.STOPPING, ShadowMode.OPEN);
  }

  boolean endStop(long cleaner) {
    ends = true;
    return enter(owner == cleaner, Phase.STOPPING, ShadowMode.OPEN);
  }
}
