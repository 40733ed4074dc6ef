package io.concordkv.shadow;

import java.time.Duration;
import java.util.concurrent.CancellationException;

/// Restores the fence of the old etcd while the replicator of `concord shadow reverse` waits for
/// the etcd that it copies to.
///
/// It owns the shadow only for each repair. A command with a wrong address waits forever, and must
/// not exclude a replicator that could copy.
public final class FenceSentry {
  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  private final ShadowHost host;
  private final ShadowStore keyspace;
  private final EtcdAccess etcd;
  private volatile boolean stopped;

  /// The version of the shadow's state at the last check.
  private long version;

  /// The time at which that version was first seen.
  private long versionNanos;

  /// A call that blocks until etcd responds.
  public interface Wait<T> {
    T run() throws InterruptedException;
  }

  private FenceSentry(ShadowOperator operator, EtcdAccess etcd) {
    host = operator.host();
    keyspace = operator.keyspace();
    this.etcd = etcd;
  }

  /// Checks the fence in another thread until `wait` ends, and returns its result.
  public static <T> T during(ShadowOperator operator, EtcdAccess etcd, Wait<T> wait)
      throws InterruptedException {
    var sentry = new FenceSentry(operator, etcd);
    var task = operator.host().start("the fence", sentry::run);
    try {
      return wait.run();
    } finally {
      sentry.stopped = true;
      task.interrupt();
      var _ = task.join(STOP_TIMEOUT);
    }
  }

  private void run() {
    var logged = "";
    try {
      while (!stopped) {
        host.sleep(PERIOD);
        try {
          check();
        } catch (ReplicatorEpoch.Ended | CancellationException ended) {
          // Another replicator has taken over, or the wait is over.
        } catch (RuntimeException failure) {
          var problem = host.describe(failure);
          if (!stopped && !problem.equals(logged)) {
            host.log("the check of the fence fails, and will be retried: " + problem);
            logged = problem;
          }
        }
      }
    } catch (InterruptedException ended) {
      // The wait is over.
    }
  }

  private void check() throws InterruptedException {
    long startNanos = host.nanos();
    var status = keyspace.status();
    if (status.getVersion() != version) {
      version = status.getVersion();
      versionNanos = host.nanos();
    }
    var report = status.getReport();
    if ((status.getOwner() == 0 || startNanos - versionNanos >= ReplicatorEpoch.TAKEOVER.toNanos())
        && report.getReversed()
        && ShadowReports.hasClients(report)
        && FenceGuard.isLifted(host, etcd, report)
        && !isAwaited(report.getOldEtcd().getCluster())) {
      long owner = ReplicatorEpoch.newOwner(host);
      var taken = keyspace.update(edit -> ShadowReplicator.claim(host, edit, version, owner));
      if (taken.getOwner() == owner) {
        restore(new ReplicatorEpoch(host, keyspace, taken, startNanos));
      }
    }
  }

  /// The unfenced etcd may be the awaited one, restored with the ids and addresses of the old one.
  private boolean isAwaited(long cluster) throws InterruptedException {
    return host.map(etcd.addresses(), etcd::probe).stream().anyMatch(each -> each.shows(cluster));
  }

  private void restore(ReplicatorEpoch epoch) throws InterruptedException {
    try {
      var members = new OldMembers(epoch, etcd);
      var guard = new FenceGuard(epoch, etcd, members);
      members.look();
      guard.prove();
      // The second proof records the writes up to the new fence.
      guard.prove();
    } finally {
      var _ = host.takeInterrupt();
      ShadowReplicator.release(epoch);
    }
  }
}
