package io.concordkv.shadow;

import io.concordkv.proto.v1.OldEtcd;
import io.concordkv.proto.v1.ShadowReport;
import java.util.List;
import java.util.TreeMap;

/// Keeps the old etcd fenced exactly as long as clients could reach it.
///
/// It changes alarms only while the keyspace confirms this replicator. Without that confirmation,
/// the clients may have returned to etcd.
final class FenceGuard {
  private final ReplicatorEpoch epoch;
  private final EtcdAccess etcd;
  private final OldMembers members;

  FenceGuard(ReplicatorEpoch epoch, EtcdAccess etcd, OldMembers members) {
    this.epoch = epoch;
    this.etcd = etcd;
    this.members = members;
  }

  /// Whether the old etcd accepts writes at an address that clients have used.
  static boolean isLifted(ShadowHost host, EtcdAccess etcd, ShadowReport known)
      throws InterruptedException {
    var running =
        host.map(known.getMemberAddressesList(), etcd::probe).stream()
            .filter(each -> each.shows(known.getOldEtcd().getCluster()))
            .map(EtcdAccess.Sighting::address)
            .toList();
    return EtcdFence.first(EtcdFence.probe(host, etcd, running), false).isPresent();
  }

  /// One address of each running member, preferably its own.
  private List<String> running(OldEtcd old) {
    var byId = new TreeMap<Long, String>();
    for (var each : members.sightings()) {
      long id = each.header().getMemberId();
      if (each.shows(old.getCluster())
          && (!byId.containsKey(id) || EtcdSurvey.ownAddresses(old).contains(each.address()))) {
        byId.put(id, each.address());
      }
    }
    return List.copyOf(byId.values());
  }

  /// Proves the fence at every running member, and restores it.
  void prove() throws InterruptedException {
    var old = epoch.figures().getOldEtcd();
    long startNanos = epoch.host.nanos();
    var proofs = EtcdFence.probe(epoch.host, etcd, running(old));
    var lifted = EtcdFence.first(proofs, false);
    var fenced = EtcdFence.first(proofs, true);
    if (lifted.isPresent()) {
      restore(lifted.get(), old);
    } else if (fenced.isPresent()) {
      var header = etcd.at(fenced.get()).header();
      if (header.getClusterId() == old.getCluster()) {
        members.noteRevision(header.getRevision());
        members.verify(startNanos);
      }
    }
  }

  private void restore(String address, OldEtcd old) throws InterruptedException {
    var found = etcd.probe(address);
    if (found.reach() == EtcdAccess.Reach.IDENTIFIED && !found.shows(old.getCluster())) {
      return;
    }
    members.doubt();
    var member = etcd.at(address);
    if (!isMarked(member) && ShadowReports.hasClients(epoch.report().getReport())) {
      EtcdFence.of(member, old.getCluster(), old.getFence(), 0).restore(old);
      epoch.event("the old etcd had no fence at %s: raised it again".formatted(address));
    }
  }

  /// Clients can reach the old etcd, so its marker is only reported, and never closes the keyspace.
  private boolean isMarked(EtcdAccess.Calls member) {
    var report = epoch.figures();
    boolean marked = RollbackMarker.isSet(member, report);
    if (marked && !report.getOldEtcd().getReused()) {
      epoch.loss(
          "a rollback to the old etcd was forced while the keyspace was open, so both could accept writes",
          "");
    }
    return marked;
  }

  /// Unfences the target of reverse replication, which may be the old etcd or a restored snapshot
  /// of it.
  void lift() throws InterruptedException {
    var report = epoch.figures();
    var alarms = EtcdFence.active(etcd.any(), report.getOldEtcd().getFence());
    if (!alarms.isEmpty() && etcd.any().header().getClusterId() == report.getEtcdCluster()) {
      if (report.getEtcdCluster() == report.getOldEtcd().getCluster()) {
        WayBack.requireMoved(epoch.host, etcd, report);
      }
      var _ = epoch.report();
      alarms.forEach(etcd.any()::disarm);
      epoch.event("lifted the fence of etcd");
    }
  }

  /// The fence does not stop changes of members, users and markers.
  void inspect() throws InterruptedException {
    var old = epoch.figures().getOldEtcd();
    var address = EtcdFence.first(EtcdFence.probe(epoch.host, etcd, running(old)), true);
    if (old.getReused() || address.isEmpty()) {
      return;
    }
    var member = etcd.at(address.get());
    var list = member.members();
    boolean changed = !old.getUsers().isEmpty() && !member.usersStamp().equals(old.getUsers());
    if (member.header().getClusterId() != old.getCluster() || isMarked(member)) {
      return;
    }
    epoch.edit(report -> {
      for (var url : EtcdSurvey.merge(report.getOldEtcdBuilder(), list)) {
        if (!report.getMemberAddressesList().contains(url)) {
          report.addMemberAddresses(url);
        }
      }
      if (changed) {
        report.getOldEtcdBuilder().clearUsers();
        epoch.loss("the users of etcd have changed after the switch", "");
      }
    });
  }
}
