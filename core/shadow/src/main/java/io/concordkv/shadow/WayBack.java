package io.concordkv.shadow;

import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;

/// Begins the replication of a keyspace into an etcd. It changes no alarm: the replicator lifts the
/// fence of a reused etcd, once reverse replication is stored.
public record WayBack(ShadowOperator operator, EtcdAccess etcd, Checks checks) {
  public static final String REMEDY = "Restore a new `concord snapshot save` into it";

  public interface Checks {
    /// Waits until etcd responds, and returns the header of a read.
    ResponseHeader await() throws InterruptedException;

    /// Fails unless etcd equals the keyspace at `revision`.
    void compare(long revision) throws InterruptedException;
  }

  /// Returns the report for the replicator. A repeated call continues a reverse replication that
  /// works. It also continues a broken one while the old etcd lacks its fence, which only a
  /// replicator may raise.
  public ShadowReport begin() throws InterruptedException {
    var first = known();
    if (ShadowReports.hasReturned(first)) {
      return first;
    }
    operator
        .terminal()
        .confirm(
            "This writes all changes of the keyspace to the etcd at %s, and lifts its fence. No client may reach it."
                .formatted(String.join(",", etcd.endpoints())));
    var header = checks.await();
    var known = known();
    boolean same = known.getReversed() && header.getClusterId() == known.getEtcdCluster();
    boolean works = known.getReversed() && known.getOpenDifferences() == 0;
    var markers = RollbackMarker.all(etcd.any());
    boolean marked = known.getId() != 0 && !known.getEarlierMarkersList().containsAll(markers);
    boolean reuses = known.hasOldEtcd() && header.getClusterId() == known.getOldEtcd().getCluster();
    if (ShadowReports.hasReturned(known) || (same && (works || marked))) {
      return known;
    } else if (works) {
      throw new ShadowObstacle(
          "this keyspace already replicates to %s. Run `concord shadow stop` first"
              .formatted(String.join(",", known.getEtcdEndpointsList())));
    } else if (marked && reuses) {
      throw ShadowObstacle.unchanged(
          "a rollback to this etcd was forced. Repeat `concord shadow rollback --force`, which closes the keyspace");
    }
    Consumer<ShadowReport.Builder> reuse;
    try {
      reuse = reuses ? reuse(known, header) : _ -> {};
      compare(known, header.getRevision());
    } catch (RuntimeException refusal) {
      var host = operator.host();
      if (refusal instanceof CancellationException
          || !same
          || !FenceGuard.isLifted(host, etcd, known)) {
        throw refusal;
      }
      host.log("warning: reverse replication stays stopped: " + host.describe(refusal));
      host.log(
          "the old etcd accepts writes, so this replicator keeps running to fence it. Restart the command after the repair");
      return known;
    }
    var begun =
        operator
            .keyspace()
            .update(edit -> {
              reuse.accept(edit.report);
              markers.stream()
                  .filter(each -> !known.getEarlierMarkersList().contains(each))
                  .forEach(edit.report::addEarlierMarkers);
              return edit.continues(known)
                  && edit.report.getReversed() == known.getReversed()
                  && edit.reverse(operator.host(), etcd, header);
            })
            .getReport();
    if (!begun.getReversed() || begun.getEtcdCluster() != header.getClusterId()) {
      throw new ShadowObstacle(
          "another command has changed the shadow: see `concord shadow status`");
    }
    operator.host().log("etcd follows the keyspace from revision " + header.getRevision());
    return begun;
  }

  private ShadowReport known() {
    var status = operator.keyspace().status();
    var report = ShadowReports.upgraded(status);
    if (report.getPhase() == Phase.STOPPING) {
      throw new ShadowObstacle(
          "an earlier `concord shadow stop` did not finish: run it again first");
    } else if (status.getVersion() != 0
        && !report.getReversed()
        && report.getPhase() != Phase.SWITCHED) {
      throw new ShadowObstacle(
          "the keyspace still follows etcd: run `concord shadow switch` first");
    }
    return report;
  }

  /// Checks an etcd with the id of the old one, and returns the change of the report. Without a
  /// fence, it may be a new one: a restore with the same peer URLs gives the same ids.
  private Consumer<ShadowReport.Builder> reuse(ShadowReport known, ResponseHeader header)
      throws InterruptedException {
    var host = operator.host();
    boolean fenced = !EtcdFence.active(etcd.any(), known.getOldEtcd().getFence()).isEmpty();
    boolean replaced = !fenced && known.getRunningMembersCount() == 0;
    if (!replaced) {
      requireMoved(host, etcd, known);
    }
    boolean inPlace = replaced && unmoved(host, etcd, known).isPresent();
    return report -> {
      var old = report.getOldEtcdBuilder();
      if (fenced && header.getRevision() == old.getRevision()) {
        old.clearUnverified();
        report.clearUncheckedMembers();
      } else if (report.getRunningMembersCount() > 0 && !old.getReused()) {
        old.setUnverified(!OldMembers.hasJustStopped(old, host));
      }
      old.setReused(true).setCheckedMillis(host.millis());
      report.clearRunningMembers();
      if (inPlace) {
        report.clearMemberAddresses();
      }
    };
  }

  static void requireMoved(ShadowHost host, EtcdAccess etcd, ShadowReport report)
      throws InterruptedException {
    var reason = unmoved(host, etcd, report);
    if (reason.isPresent()) {
      throw new ShadowObstacle(
          "this is the old etcd, and clients may reach it at its old addresses: %s. Restart all its members with other --listen-client-urls and --advertise-client-urls, or use a new etcd"
              .formatted(reason.get()));
    }
  }

  /// A stopped member that still advertises an old URL would return there.
  private static Optional<String> unmoved(ShadowHost host, EtcdAccess etcd, ShadowReport report)
      throws InterruptedException {
    var old = report.getOldEtcd();
    for (var each : host.map(report.getMemberAddressesList(), etcd::probe)) {
      if (!each.excludes(old.getCluster())) {
        return Optional.of(each.address() + " does not refuse connections");
      }
    }
    var urls = new HashSet<>(report.getMemberAddressesList());
    old.getMembersList().forEach(member -> urls.addAll(member.getUrlsList()));
    var members = etcd.any().members();
    // etcd's gRPC proxy lists only itself, with the id 0.
    if (old.getMembersList().stream().anyMatch(each -> each.getId() == 0)
        || members.stream().anyMatch(each -> each.getID() == 0)) {
      return Optional.of("a proxy hides them, so only a new etcd will do");
    }
    return members.stream()
        .filter(each -> !Collections.disjoint(urls, each.getClientURLsList()))
        .findFirst()
        .map(each -> "the member " + each.getName() + " still advertises one");
  }

  private void compare(ShadowReport known, long revision) throws InterruptedException {
    var status = operator.keyspace().status();
    if (revision > status.getRevision() || revision < status.getCompactRevision()) {
      throw new ShadowObstacle(
          "etcd has the revision %d, and the keyspace the revisions %d to %d. %s"
              .formatted(
                  revision,
                  Math.max(1, status.getCompactRevision()),
                  status.getRevision(),
                  REMEDY));
    }
    if (EtcdFence.hasOtherAlarm(etcd.any(), AlarmType.CORRUPT, known.getOldEtcd().getFence())) {
      throw new ShadowObstacle("etcd has an alarm CORRUPT that is not the fence of this shadow");
    }
    checks.compare(revision);
  }
}
