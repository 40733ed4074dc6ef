package io.concordkv.cli.shadow;

import io.concordkv.cli.source.CopyProgress;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.shadow.ReplicatorEpoch;
import io.concordkv.shadow.ShadowCopy;
import io.concordkv.shadow.ShadowDirection;
import java.nio.file.Path;
import java.time.Duration;

/// Assembles the copy and the comparison for one epoch of the replicator.
record StoreCopy(ShadowParts parts, ShadowDirection direction, ResponseComparison comparison)
    implements ShadowCopy {
  static Source source(EtcdCluster etcd, ShadowKeyspace keyspace, Path workDirectory) {
    var renewal = new EtcdKeepAlive(etcd);
    return new Source() {
      @Override
      public ShadowCopy open(ReplicatorEpoch epoch) {
        renewal.rescheduleAll();
        var parts = new ShadowParts(etcd, keyspace, epoch, new CopyProgress(), workDirectory);
        return new StoreCopy(
            parts,
            epoch.known().getReport().getReversed()
                ? new ToEtcd(parts, renewal)
                : new FromEtcd(parts),
            new ResponseComparison(etcd, keyspace, epoch::difference));
      }

      @Override
      public void renewLeases() throws InterruptedException {
        renewal.renewDue();
      }
    };
  }

  @Override
  public boolean await(long revision, Duration timeout) throws InterruptedException {
    return parts.progress().await(revision, timeout);
  }

  @Override
  public void sample() throws InterruptedException {
    var known = parts.epoch().known();
    long revision = parts.progress().position();
    if (known.getReport().getPhase() == Phase.FOLLOWING && revision != 0) {
      if (parts.epoch().figures().getOpenDifferences() == 0) {
        comparison.forgetDifferences();
      }
      comparison.sample(revision, known.getCompactRevision());
    }
  }

  @Override
  public void compareAll() throws InterruptedException {
    comparison.compareAll(parts.progress()::position);
  }

  @Override
  public void compareCounts(long revision) throws InterruptedException {
    comparison.compareCounts(revision);
  }

  @Override
  public void report() {
    parts
        .epoch()
        .edit(report -> comparison.addTo(report.setLagMillis(parts.progress().lagMillis())));
  }

  @Override
  public void measure() {
    var status = parts.etcd().currentMember().status();
    parts
        .epoch()
        .edit(report ->
            report.setEtcdSizeBytes(status.getDbSize()).setEtcdVersion(status.getVersion()));
  }
}
