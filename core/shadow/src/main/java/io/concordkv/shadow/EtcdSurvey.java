package io.concordkv.shadow;

import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.v1.OldEtcd;
import io.concordkv.proto.v1.OldEtcdOrBuilder;
import io.concordkv.proto.v1.ShadowReport;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Finds the members of an etcd by their ids, and the addresses to observe after a switch.
///
/// A given address may be an alias or a proxy, and may stop before its member. So a member counts
/// as observed only at one of its advertised URLs.
final class EtcdSurvey {
  private static final Pattern OLD_RELEASE = Pattern.compile("3\\.[0-5]\\..*");

  private final OldEtcd old;
  private final Set<String> addresses;
  private final List<String> markers;

  EtcdSurvey(ShadowHost host, EtcdAccess etcd, ShadowReport report) throws InterruptedException {
    var found = OldEtcd.newBuilder().setCluster(report.getEtcdCluster()).setFence(report.getId());
    var advertised = merge(found, etcd.any().members());
    var sightings = host.map(advertised, etcd::probe);
    identify(found, sightings);
    addresses = new LinkedHashSet<>(etcd.addresses());
    sightings.stream()
        .filter(each -> each.shows(found.getCluster()))
        .forEach(each -> addresses.add(each.address()));
    unobserved(found).forEach(member -> addresses.addAll(member.getUrlsList()));
    var own = ownAddresses(found);
    boolean recent = !own.isEmpty() && own.stream().map(etcd::at).allMatch(EtcdSurvey::isRecent);
    old = found.setIndependentAlarms(recent).build();
    markers = RollbackMarker.all(etcd.any());
  }

  private static boolean isRecent(EtcdAccess.Calls member) {
    try {
      return !OLD_RELEASE.matcher(member.version()).matches();
    } catch (RuntimeException silent) {
      return false;
    }
  }

  OldEtcd old() {
    return old;
  }

  void addTo(ShadowReport.Builder report) {
    report
        .setOldEtcd(old)
        .clearMemberAddresses()
        .addAllMemberAddresses(addresses)
        .clearUncheckedMembers()
        .addAllUncheckedMembers(unobservedNames(old))
        .clearEarlierMarkers()
        .addAllEarlierMarkers(markers);
  }

  /// Tells the operator what would weaken a switch.
  void warn(ReplicatorEpoch epoch, EtcdAccess etcd) {
    var unobserved = unobservedNames(old);
    epoch.warning(
        "members",
        unobserved.isEmpty()
            ? ""
            : "the replicator cannot reach %s at an advertised client URL, or --etcd is a proxy. It would not see etcd stop, so a switch would exit with 7"
                .formatted(String.join(", ", unobserved)));
    boolean fragile = !old.getIndependentAlarms();
    epoch.warning(
        "space",
        fragile && EtcdFence.hasOtherAlarm(etcd.any(), AlarmType.NOSPACE, old.getFence())
            ? "etcd has the alarm NOSPACE. Disarm it before the switch: in this release of etcd, doing so afterwards can lift the fence"
            : "");
  }

  /// Adds new members to `old`, and returns their URLs. Known members keep their first URLs.
  static List<String> merge(
      OldEtcd.Builder old, List<io.concordkv.proto.etcdserverpb.Member> members) {
    var urls = new LinkedHashSet<String>();
    old.getMembersBuilderList().forEach(OldEtcd.Member.Builder::clearVoter);
    for (var member : members) {
      var known =
          old.getMembersBuilderList().stream()
              .filter(each -> each.getId() == member.getID())
              .findFirst()
              .orElseGet(old::addMembersBuilder);
      known.setId(member.getID()).setName(member.getName()).setVoter(!member.getIsLearner());
      if (known.getUrlsCount() == 0) {
        known.addAllUrls(member.getClientURLsList());
        urls.addAll(member.getClientURLsList());
      }
    }
    return List.copyOf(urls);
  }

  static void identify(OldEtcd.Builder old, List<EtcdAccess.Sighting> sightings) {
    for (var member : old.getMembersBuilderList()) {
      for (var each : sightings) {
        if (member.getAddress().isEmpty()
            && each.shows(old.getCluster())
            && each.header().getMemberId() == member.getId()
            && member.getUrlsList().contains(each.address())) {
          member.setAddress(each.address());
        }
      }
    }
  }

  /// One address of each observed voter.
  static List<String> ownAddresses(OldEtcdOrBuilder old) {
    return old.getMembersList().stream()
        .filter(OldEtcd.Member::getVoter)
        .map(OldEtcd.Member::getAddress)
        .filter(address -> !address.isEmpty())
        .toList();
  }

  private static Stream<OldEtcd.Member> unobserved(OldEtcdOrBuilder old) {
    return old.getMembersList().stream().filter(member -> member.getAddress().isEmpty());
  }

  static List<String> unobservedNames(OldEtcdOrBuilder old) {
    return unobserved(old)
        .map(each -> each.getName().isEmpty() ? Long.toHexString(each.getId()) : each.getName())
        .toList();
  }
}
