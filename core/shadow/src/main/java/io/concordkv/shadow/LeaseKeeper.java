package io.concordkv.shadow;

import io.concordkv.proto.v1.ShadowReport;
import java.time.Duration;

/// Renews the leases of an etcd for as long as it is a copy of the keyspace. Spares do so, too.
///
/// An expiry would end the copy. But once clients use that etcd, a renewal keeps the locks of dead
/// clients. So renewals stop at a difference, at a forced rollback, and when etcd changes although
/// the keyspace is silent.
final class LeaseKeeper implements Runnable {
  private static final Duration PERIOD = Duration.ofMillis(500);

  /// The last write of a follower arrives within this time after the keyspace has failed.
  private static final Duration SETTLED = FollowerTerm.TAKEOVER;

  private final ShadowHost host;
  private final EtcdAccess.Calls etcd;
  private final ShadowCopy.Source copies;
  private volatile ShadowReport report;
  private volatile long heardNanos;
  private volatile String problem = "";
  private long revision;

  /// Why no lease is renewed; empty: they are.
  private String pause = "";

  LeaseKeeper(
      ShadowHost host, EtcdAccess.Calls etcd, ShadowCopy.Source copies, ShadowReport begun) {
    this.host = host;
    this.etcd = etcd;
    this.copies = copies;
    report = begun;
    heardNanos = host.nanos();
  }

  /// The keyspace has just responded with `stored`.
  void hear(ShadowReport stored) {
    report = stored;
    heardNanos = host.nanos();
  }

  String problem() {
    return problem;
  }

  @Override
  public void run() {
    try {
      while (true) {
        try {
          renew();
          problem = "";
        } catch (RuntimeException failure) {
          problem = host.describe(failure);
        }
        host.sleep(PERIOD);
      }
    } catch (InterruptedException ended) {
      host.currentTask().interrupt();
    }
  }

  private void renew() throws InterruptedException {
    var reason = reasonToPause();
    if (!reason.equals(pause)) {
      host.log(
          reason.isEmpty()
              ? "renewing the leases in etcd again"
              : "no longer renewing the leases in etcd: " + reason);
      pause = reason;
    }
    if (pause.isEmpty()) {
      copies.renewLeases();
    }
  }

  private String reasonToPause() {
    var header = etcd.header();
    if (revision == 0 || !host.hasPassed(heardNanos, SETTLED)) {
      revision = header.getRevision();
    }
    if (header.getClusterId() != report.getEtcdCluster()) {
      return "another etcd responds at its addresses";
    } else if (!ShadowReports.hasClients(report) || RollbackMarker.isSet(etcd, report)) {
      return "the clients return to it";
    } else if (report.getOpenDifferences() > 0) {
      return "it differs from the keyspace";
    }
    return header.getRevision() > revision
        ? "it has changed after revision %d, while ConcordKV does not respond".formatted(revision)
        : "";
  }
}
