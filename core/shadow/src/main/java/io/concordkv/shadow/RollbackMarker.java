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
}
