package io.concordkv.shadow;

import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowStatus;
import java.time.Duration;

/// Renews the leases of an etcd for as long as it is a copy of the keyspace. Spares do so, too.
///
/// An expiry would end the copy. But once clients use that etcd, a renewal keeps the locks of dead
/// clients. So renewals stop at a difference, at a forced rollback, and when etcd changes although
/// the keyspace is silent.
final class LeaseKeeper implements Runnable {
  private static final Duration PERIOD = Duration.ofMillis(500);

  /// The last write of a replicator arrives within this time after the keyspace has failed.
  private static final Duration SETTLED = ReplicatorEpoch.TAKEOVER;

  /// The time within which the last write of a replicator that has caught up arrives after the
  /// keyspace has failed.
  private static final Duration IDLE = Duration.ofMillis(1500);

  private final ShadowHost host;
  private final EtcdAccess.Calls etcd;
  private final ShadowCopy.Source copies;

  /// The last report that was read from the keyspace.
  private volatile ShadowReport report;

  /// The time of that read.
  private volatile long heardNanos;

  /// The error of the last renewal, or empty.
  private volatile String problem = "";

  /// The keyspace's revision at that read. It is the highest value until the first one.
  private volatile long keyspaceRevision = Long.MAX_VALUE;

  /// The last revision of etcd that a replicator may have written, and whether it is final.
  private long revision;

  /// Whether the last write of a silent replicator must have arrived in etcd.
  private boolean settled;

  /// Why no lease is renewed, or empty if they are renewed.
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
  void hear(ShadowStatus stored) {
    report = stored.getReport();
    keyspaceRevision = stored.getRevision();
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
    boolean silent = host.hasPassed(heardNanos, IDLE);
    if (!silent || !settled) {
      boolean idle = revision == header.getRevision() && revision >= keyspaceRevision;
      settled = (silent && idle) || host.hasPassed(heardNanos, SETTLED);
      revision = header.getRevision();
    }
    if (header.getClusterId() != report.getEtcdCluster()) {
      return "a different etcd cluster responds at the recorded addresses";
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
