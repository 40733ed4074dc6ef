package io.concordkv.cli.shadow;

import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowStatus;
import org.jspecify.annotations.Nullable;

/// The reasons against a switch that are about access.
final class SwitchChecks {
  private SwitchChecks() {}

  /// Null: the store that the clients move to admits the same clients as the one they leave.
  static @Nullable String loginObstacle(ShadowStatus keyspace, ShadowReport report) {
    boolean etcd = report.getEtcdRequiresLogin();
    boolean here = keyspace.getAuthEnabled();
    if (report.getReversed()) {
      return here && !etcd
          ? "the keyspace requires a login, and etcd would admit everybody. Run `etcdctl auth enable`"
          : null;
    } else if (etcd && !here) {
      return "etcd requires a login, and the keyspace would admit everybody. Give it users, and run `concord auth enable`";
    }
    return here && !etcd && keyspace.getCopiesUsers()
        ? "etcd no longer requires a login, but the keyspace does. If that is intended, run `concord auth disable`"
        : null;
  }
}
