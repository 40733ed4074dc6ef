package io.concordkv.shadow;

import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/// The process that keeps one store a copy of the other one, compares them, and executes switches.
///
/// Several replicators may run for one shadow. One owns it, and stores its report each second. If
/// that stops for [ReplicatorEpoch#TAKEOVER], another one continues from the stored state.
public final class ShadowReplicator {
  private static final Duration POLL = Duration.ofMillis(250);

  /// A switch that has waited this long for a replicator is aborted, because its operator no longer
  /// expects it.
  private static final Duration MAX_SWITCH_AGE = Duration.ofMinutes(1);

  private final ShadowHost host;
  private final ShadowStore keyspace;
  private final EtcdAccess etcd;
  private final ShadowCopy.Source copies;
  private final ShadowReport begun;
  private final LeaseKeeper leases;

  /// A replicator that starts after a completed switch checks the old etcd once more.
  private boolean rechecks;

  public ShadowReplicator(
      ShadowHost host,
      ShadowStore keyspace,
      EtcdAccess etcd,
      ShadowCopy.Source copies,
      ShadowReport begun) {
    this.host = host;
    this.keyspace = keyspace;
    this.etcd = etcd;
    this.copies = copies;
    this.begun = begun;
    leases = new LeaseKeeper(host, etcd.any(), copies, begun);
    rechecks = ShadowReports.isOver(begun);
  }

  /// Follows until the shadow has ended.
  public void run() throws InterruptedException {
    var renewal = begun.getReversed() ? host.start("leases", leases) : null;
    try {
      for (var epoch = take(); epoch != null; epoch = take()) {
        serve(epoch);
      }
    } finally {
      if (renewal != null) {
        renewal.interrupt();
      }
    }
  }

  private void serve(ReplicatorEpoch epoch) throws InterruptedException {
    try {
      new ActiveReplicator(epoch, etcd, copies, leases).run();
      release(epoch);
    } catch (ReplicatorEpoch.Ended ended) {
      // The next attempt finds the reason.
    } catch (InterruptedException | CancellationException stopped) {
      var _ = host.takeInterrupt();
      release(epoch);
      throw new InterruptedException();
    }
    rechecks = false;
  }

  /// Waits until this replicator owns the shadow. Returns null if the shadow no longer needs a
  /// replicator.
  private @Nullable ReplicatorEpoch take() throws InterruptedException {
    long version = 0;
    long sinceNanos = host.nanos();
    var told = "";
    while (true) {
      var state = "";
      try {
        long startNanos = host.nanos();
        var status = keyspace.status();
        var end = end(status);
        if (end != null) {
          host.log(end);
          return null;
        } else if (status.getVersion() != version) {
          version = status.getVersion();
          sinceNanos = host.nanos();
        }
        leases.hear(status);
        if (status.getOwner() == 0
            || startNanos - sinceNanos >= ReplicatorEpoch.TAKEOVER.toNanos()) {
          long owner = ReplicatorEpoch.newOwner(host);
          var taken =
              keyspace.update(edit -> {
                edit.report.clearEtcdEndpoints().addAllEtcdEndpoints(etcd.endpoints());
                return claim(host, edit, status.getVersion(), owner);
              });
          if (taken.getOwner() == owner) {
            host.log("this replicator is active");
            return new ReplicatorEpoch(host, keyspace, taken, startNanos);
          }
        }
        state = "waiting as a spare of the replicator on " + status.getReport().getFollower();
      } catch (CancellationException stopped) {
        throw new InterruptedException();
      } catch (RuntimeException failure) {
        if (keyspace.classify(failure) == ShadowStore.Failure.NO_KEYSPACE) {
          throw failure;
        }
        state = "waiting for the keyspace: " + host.describe(failure);
      }
      if (!state.equals(told)) {
        host.log(state);
        told = state;
      }
      host.sleep(POLL);
    }
  }

  /// The reason why this replicator has no work left, or null if it must continue.
  private @Nullable String end(ShadowStatus status) {
    var report = status.getReport();
    var doubts = ShadowReports.doubts(status);
    var but = doubts.isEmpty() ? "" : ", but " + doubts;
    if (status.getVersion() == 0 || report.getPhase() == Phase.STOPPING) {
      return "the shadow has ended";
    } else if (ShadowReports.hasReturned(report)) {
      return "the clients have returned to etcd" + but;
    } else if (!ShadowReports.isSameShadow(report, begun)
        || report.getReversed() != begun.getReversed()) {
      return "another command has replaced this shadow";
    } else if (!ShadowReports.isOver(report) || rechecks) {
      return null;
    }
    return (but.isEmpty() ? "the switch is complete, and " : "") + "etcd no longer responds" + but;
  }

  /// Takes the shadow for `owner`, unless it has changed since `version`.
  static boolean claim(ShadowHost host, ShadowEdit edit, long version, long owner) {
    edit.owner = owner;
    edit.report.setFollower(host.name());
    long patience =
        edit.phase() == Phase.FENCING ? edit.report.getMaxPauseMillis() : MAX_SWITCH_AGE.toMillis();
    if (ShadowReports.isSwitching(edit.report) && edit.before.getAgeMillis() > patience) {
      var _ = edit.abort("no replicator ran for too long");
    }
    return edit.before.getVersion() == version;
  }

  /// Lets a spare or a restarted replicator take over at once.
  static void release(ReplicatorEpoch epoch) throws InterruptedException {
    try {
      var _ =
          epoch.update(edit -> {
            edit.owner = 0;
            return true;
          });
    } catch (RuntimeException unchanged) {
      // The next replicator then takes over only after the timeout.
    }
  }
}
