package io.concordkv.shadow;

import io.concordkv.proto.v1.OldEtcd;
import io.concordkv.proto.v1.OldEtcdOrBuilder;
import io.concordkv.proto.v1.ShadowReport;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Observes the etcd that the clients have left. A fenced member still serves reads, watches and
/// renewals of leases, and anybody may disarm its alarm.
///
/// etcd is *verified* as unchanged by a linearizable read under a proven fence. It stays verified
/// while rounds of probes follow closely, and each one sees every member, or too few for a quorum.
/// A change is missed only if its members stop before the next round.
final class OldMembers {
  static final Duration ROUND = Duration.ofMillis(250);

  /// How long etcd must stay down to count as stopped. A supervisor restarts a member sooner.
  static final Duration QUIET = Duration.ofSeconds(15);

  /// After this time, a silent member counts as unchecked.
  private static final Duration SILENCE = Duration.ofSeconds(30);

  /// The longest time between two rounds: while a member runs, and while none does.
  private static final Duration MAX_GAP = Duration.ofSeconds(3);

  private static final Duration MAX_STOPPED_GAP = Duration.ofSeconds(10);

  private final ShadowHost host;
  private final EtcdAccess etcd;
  private final ReplicatorEpoch epoch;

  /// The result of the last probe of each member.
  private volatile List<EtcdAccess.Sighting> sightings = List.of();

  /// Whether the observation of the old etcd has had no gap in which it could have changed.
  private boolean verified;

  /// The time up to which that is known.
  private long verifiedNanos;

  /// The last time at which a member responded.
  private long respondedNanos;

  /// The last time at which a member may have been running.
  private long unstoppedNanos;

  OldMembers(ReplicatorEpoch epoch, EtcdAccess etcd) {
    this.epoch = epoch;
    this.etcd = etcd;
    host = epoch.host;
    var old = epoch.figures().getOldEtcd();
    verified = hasJustStopped(old, host);
    respondedNanos = host.nanos();
    unstoppedNanos = respondedNanos;
    verifiedNanos =
        respondedNanos
            - TimeUnit.MILLISECONDS.toNanos(Math.abs(host.millis() - old.getCheckedMillis()));
  }

  /// Whether another replicator can continue the observation without a gap.
  static boolean hasJustStopped(OldEtcdOrBuilder old, ShadowHost host) {
    return old.getStopped()
        && !old.getUnverified()
        && Math.abs(host.millis() - old.getCheckedMillis()) < MAX_STOPPED_GAP.toMillis();
  }

  /// @param nanos a time before the proof of the fence and the read of the revision
  synchronized void verify(long nanos) {
    verified = true;
    verifiedNanos = nanos - verifiedNanos > 0 ? nanos : verifiedNanos;
    respondedNanos = host.nanos();
    unstoppedNanos = respondedNanos;
  }

  synchronized void doubt() {
    verified = false;
  }

  /// The results of the last round, or empty if there was none.
  List<EtcdAccess.Sighting> sightings() {
    return sightings;
  }

  /// Probes all addresses once.
  void look() throws InterruptedException {
    var report = epoch.figures();
    if (!ShadowReports.hasClients(epoch.known().getReport())
        || report.getMemberAddressesCount() == 0) {
      return;
    } else if (report.getRunningMembersCount() == 0 && !sightings.isEmpty()) {
      host.sleep(ROUND.multipliedBy(3));
    }
    long startNanos = host.nanos();
    var seen = host.map(report.getMemberAddressesList(), etcd::probe);
    for (var each : seen) {
      if (each.shows(report.getOldEtcd().getCluster())) {
        noteRevision(each.header().getRevision());
      }
    }
    epoch.edit(figures -> judge(figures, seen, startNanos));
    sightings = seen;
  }

  private synchronized void judge(
      ShadowReport.Builder report, List<EtcdAccess.Sighting> seen, long startNanos) {
    var old = report.getOldEtcdBuilder();
    var open = seen.stream().filter(each -> !each.excludes(old.getCluster())).toList();
    var addresses = open.stream().map(EtcdAccess.Sighting::address).toList();
    boolean responds = open.stream().anyMatch(each -> each.reach() != EtcdAccess.Reach.SILENT);
    boolean ended = report.getRunningMembersCount() == 0;
    if (old.getReused() || (ended && !responds)) {
      old.setCheckedMillis(open.isEmpty() ? host.millis() : old.getCheckedMillis())
          .setStopped(!responds);
      report.clearRunningMembers().addAllRunningMembers(responds ? addresses : List.of());
      return;
    }
    EtcdSurvey.identify(old, seen);
    verified &=
        !ended && !host.hasPassed(verifiedNanos, old.getStopped() ? MAX_STOPPED_GAP : MAX_GAP);
    if (!mayHaveQuorum(old, addresses)
        || (EtcdSurvey.unobservedNames(old).isEmpty()
            && open.stream().allMatch(each -> each.shows(old.getCluster())))) {
      // A round lasts as long as its slowest probe.
      verifiedNanos = host.hasPassed(startNanos, MAX_GAP) ? startNanos : host.nanos();
    }
    respondedNanos = responds ? host.nanos() : respondedNanos;
    unstoppedNanos = open.isEmpty() ? unstoppedNanos : host.nanos();
    old.setUnverified(!verified).setStopped(open.isEmpty()).setCheckedMillis(host.millis());
    report.clearUncheckedMembers().addAllUncheckedMembers(EtcdSurvey.unobservedNames(old));
    if (open.isEmpty()
        ? host.hasPassed(unstoppedNanos, QUIET)
        : host.hasPassed(respondedNanos, SILENCE)) {
      report
          .clearRunningMembers()
          .addAllUncheckedMembers(verified ? addresses : report.getMemberAddressesList());
    } else if (!open.isEmpty()) {
      report.clearRunningMembers().addAllRunningMembers(addresses);
    }
  }

  private static boolean mayHaveQuorum(OldEtcdOrBuilder old, List<String> open) {
    var voters = old.getMembersList().stream().filter(OldEtcd.Member::getVoter).toList();
    long running =
        voters.stream()
            .map(OldEtcd.Member::getAddress)
            .filter(address -> address.isEmpty() || open.contains(address))
            .count();
    return voters.isEmpty() || running > voters.size() / 2;
  }

  /// Records a loss if a member has shown a revision after the switch.
  void noteRevision(long revision) {
    var old = epoch.figures().getOldEtcd();
    if (old.getReused() || revision <= Math.max(old.getRevision(), old.getLostRevision())) {
      return;
    }
    var subject =
        "the old etcd has accepted changes after the switch, from revision %d to "
            .formatted(old.getRevision() + 1);
    epoch.edit(report -> {
      long highest = Math.max(revision, report.getOldEtcd().getLostRevision());
      report.getOldEtcdBuilder().setLostRevision(highest);
      epoch.loss(subject, highest + ". Its fence was lifted, and the keyspace lacks them");
    });
  }
}
