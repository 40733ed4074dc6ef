package io.concordkv.shadow;

import io.concordkv.proto.v1.ShadowReport;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.regex.Pattern;

/// The record of a forced rollback: a role without permissions in etcd. It reaches the replicators
/// without ConcordKV. Only etcd's root can add it, also under an alarm, and it takes no revision.
public final class RollbackMarker {
  public static final String PREFIX = "concord-rollback-";

  private static final Pattern REVISION = Pattern.compile("-at-revision-([0-9]{1,18})$");

  private RollbackMarker() {}

  static void add(EtcdAccess.Calls etcd, Instant now, long revision) {
    etcd.addRole(PREFIX + now.truncatedTo(ChronoUnit.MILLIS) + "-at-revision-" + revision);
  }

  static List<String> all(EtcdAccess.Calls etcd) {
    return etcd.roles().stream().filter(role -> role.startsWith(PREFIX)).sorted().toList();
  }

  /// The highest revision that `etcd` can have from the keyspace: its own at the first new marker.
  static long revision(EtcdAccess.Calls etcd, ShadowReport report) {
    return all(etcd).stream()
        .filter(marker -> !report.getEarlierMarkersList().contains(marker))
        .flatMap(marker -> REVISION.matcher(marker).results())
        .mapToLong(found -> Long.parseLong(found.group(1)))
        .reduce(etcd.header().getRevision(), Math::min);
  }

  /// Whether a rollback to `etcd` was forced since the switch of `report`.
  static boolean isSet(EtcdAccess.Calls etcd, ShadowReport report) {
    return !report.getEarlierMarkersList().containsAll(all(etcd));
  }
}
