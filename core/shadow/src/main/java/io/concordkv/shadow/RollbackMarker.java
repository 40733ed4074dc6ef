package io.concordkv.shadow;

import io.concordkv.proto.v1.ShadowReport;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/// The record of a forced rollback: a role without permissions in etcd. It reaches the followers
/// without ConcordKV. Only etcd's root can add it, also under an alarm, and it takes no revision.
public final class RollbackMarker {
  public static final String PREFIX = "concord-rollback-";

  private RollbackMarker() {}

  static void add(EtcdAccess.Calls etcd, Instant now, long revision) {
    etcd.addRole(PREFIX + now.truncatedTo(ChronoUnit.MILLIS) + "-at-revision-" + revision);
  }

  static List<String> all(EtcdAccess.Calls etcd) {
    return etcd.roles().stream().filter(role -> role.startsWith(PREFIX)).sorted().toList();
  }

  /// Whether a rollback to `etcd` was forced since the switch of `report`.
  static boolean isSet(EtcdAccess.Calls etcd, ShadowReport report) {
    return !report.getEarlierMarkersList().containsAll(all(etcd));
  }

  /// Closes the keyspace and ends the term if `etcd` is `cluster`, and has a new marker.
  static void obey(FollowerTerm term, EtcdAccess.Calls etcd, long cluster)
      throws InterruptedException {
    if (isSet(etcd, term.figures()) && etcd.header().getClusterId() == cluster) {
      var _ = term.update(edit -> edit.force(cluster, term.host.millis()));
      throw new FollowerTerm.Ended();
    }
  }
}
