package io.concordkv.cli.shadow;

import io.concordkv.cli.print.ShownText;
import io.concordkv.cli.shadow.ShadowDirection.Care;
import io.concordkv.cli.source.CopyProgress;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.MigrationLog;
import io.concordkv.client.ClientException;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// The process that keeps one store a copy of the other one, compares them, and executes switches.
///
/// Several followers may run for one shadow. One owns it, and stores its report each second. If
/// that stops for [FollowerTerm#TAKEOVER], another one continues from the stored state.
final class ShadowFollower {
  private static final Duration REPORT_PERIOD = Duration.ofSeconds(1);
  private static final Duration POLL = Duration.ofMillis(250);
  private static final Duration TICK = Duration.ofMillis(500);
  private static final Duration ALIGN_PERIOD = Duration.ofSeconds(5);

  /// Periodic reads take at most a twentieth of the time, however large the stores are.
  private static final int SLOWDOWN = 20;

  /// A switch that has waited this long for a follower is aborted: nobody expects it any more.
  private static final Duration MAX_SWITCH_AGE = Duration.ofMinutes(1);

  private final EtcdCluster etcd;
  private final ShadowKeyspace keyspace;
  private final MigrationLog log;
  private final Path workDirectory;

  /// The latest attempt of the present term.
  private volatile @Nullable ShadowSwitch lastSwitch;

  ShadowFollower(EtcdCluster etcd, ShadowKeyspace keyspace, Path workDirectory, MigrationLog log) {
    this.etcd = etcd;
    this.keyspace = keyspace;
    this.workDirectory = workDirectory;
    this.log = log;
  }

  /// Follows until the shadow that `begun` describes has ended.
  void run(ShadowReport begun) throws InterruptedException {
    for (var term = take(begun); term != null; term = take(begun)) {
      try {
        serve(term);
      } catch (FollowerTerm.Ended ended) {
        // The next attempt finds the reason.
      } catch (InterruptedException | CancellationException stopped) {
        release(term);
        throw new InterruptedException();
      }
    }
  }

  /// Waits until this follower owns the shadow. Returns null if it needs no follower any more.
  private @Nullable FollowerTerm take(ShadowReport begun) throws InterruptedException {
    long version = 0;
    long sinceNanos = System.nanoTime();
    var told = "";
    while (true) {
      var state = "";
      try {
        long startNanos = System.nanoTime();
        var status = keyspace.status();
        var end = end(begun, status);
        if (end != null) {
          log.line(end);
          return null;
        } else if (status.getVersion() != version) {
          version = status.getVersion();
          sinceNanos = System.nanoTime();
        }
        if (status.getOwner() == 0 || startNanos - sinceNanos >= FollowerTerm.TAKEOVER.toNanos()) {
          long owner = FollowerTerm.newOwner();
          var taken = keyspace.update(edit -> claim(edit, status.getVersion(), owner));
          if (taken.getOwner() == owner) {
            log.line("this follower is active");
            return new FollowerTerm(keyspace, taken, startNanos, log);
          }
        }
        state = "waiting as a spare of the follower on " + status.getReport().getFollower();
      } catch (ClientException failure) {
        if (failure instanceof ClientException.Rejected rejected && rejected.isNotFound()) {
          throw failure;
        }
        state = "waiting for the keyspace: " + FollowerJobs.describe(failure);
      }
      if (!state.equals(told)) {
        log.line(ShownText.of(state));
        told = state;
      }
      Thread.sleep(POLL);
    }
  }

  /// The reason why this follower has no work left; null: it has.
  private static @Nullable String end(ShadowReport begun, ShadowStatus status) {
    var report = status.getReport();
    if (status.getVersion() == 0 || report.getPhase() == Phase.STOPPING) {
      return "the shadow has ended";
    } else if (report.getStartedMillis() != begun.getStartedMillis()) {
      return "another command has replaced this shadow";
    } else if (report.getPhase() != Phase.SWITCHED || report.getRunningMembersCount() > 0) {
      return null;
    }
    return report.getReversed()
        ? "the clients have returned to etcd"
        : "the switch is complete, and etcd no longer responds";
  }

  private boolean claim(ShadowKeyspace.Edit edit, long version, long owner) {
    edit.owner = owner;
    edit.report.setFollower(machine()).clearEtcdEndpoints().addAllEtcdEndpoints(etcd.endpoints());
    long patience =
        edit.phase() == Phase.FENCING ? edit.report.getMaxPauseMillis() : MAX_SWITCH_AGE.toMillis();
    if (isSwitching(edit.phase()) && edit.before.getAgeMillis() > patience) {
      var _ = ShadowSwitch.abort(edit, "no follower ran for too long");
    }
    return edit.before.getVersion() == version;
  }

  private static String machine() {
    var pid = " (process " + ProcessHandle.current().pid() + ")";
    try {
      return InetAddress.getLocalHost().getHostName() + pid;
    } catch (UnknownHostException unnamed) {
      return "a machine without a name" + pid;
    }
  }

  static boolean isSwitching(Phase phase) {
    return phase == Phase.COMPARING || phase == Phase.FENCING;
  }

  /// Lets a spare or a restarted follower take over at once.
  private static void release(FollowerTerm term) throws InterruptedException {
    var _ = Thread.interrupted();
    try {
      var _ =
          term.update(edit -> {
            edit.owner = 0;
            return true;
          });
    } catch (ClientException | FollowerTerm.Ended unchanged) {
      // The next follower waits for some seconds.
    }
  }

  private void serve(FollowerTerm term) throws InterruptedException {
    var parts = new ShadowParts(etcd, keyspace, term, new CopyProgress(), workDirectory);
    boolean late = term.phase() == Phase.SWITCHED;
    if (!late) {
      follow(parts);
      var report = term.known().getReport();
      term.event(
          "switched to %s at revision %d, after a pause of %d ms"
              .formatted(
                  report.getReversed() ? "etcd" : "the keyspace",
                  report.getSwitchedRevision(),
                  report.getPauseMillis()));
    }
    term.edit(report -> report.setLagMillis(0));
    term.forgetProblems();
    var members = new OldMembers(parts, late);
    try (var jobs = new FollowerJobs(term)) {
      var stopped = new AtomicBoolean();
      while (!stopped.get()) {
        if (!jobs.attempt("the report", () -> stopped.set(members.haveStopped()))) {
          Thread.sleep(REPORT_PERIOD);
        }
      }
    }
  }

  /// Returns after a switch.
  private void follow(ShadowParts parts) throws InterruptedException {
    var term = parts.term();
    lastSwitch = null;
    var direction =
        term.known().getReport().getReversed() ? new ToEtcd(parts) : new FromEtcd(parts);
    var comparison = new ResponseComparison(etcd, keyspace, term::difference);
    try (var jobs = new FollowerJobs(term)) {
      jobs.repeat(FollowerJobs.COPY, Duration.ofMillis(50), 0, direction::copy);
      jobs.repeat("the check of revisions", TICK, 0, direction::tick);
      jobs.repeat("the copy of leases and users", ALIGN_PERIOD, 2, () -> align(term, direction));
      jobs.repeat("the comparison", REPORT_PERIOD, SLOWDOWN, () -> sample(parts, comparison));
      jobs.repeat("the switch", POLL.dividedBy(5), 0, () -> execute(parts, direction, comparison));
      while (term.phase() != Phase.SWITCHED) {
        term.edit(report -> comparison.addTo(report.setLagMillis(parts.progress().lagMillis())));
        var _ = jobs.attempt("the report", () -> report(term));
        Thread.sleep(term.phase() == Phase.FENCING ? POLL : REPORT_PERIOD);
      }
    }
  }

  private static void report(FollowerTerm term) throws InterruptedException {
    try {
      var _ = term.report();
    } catch (ClientException.Rejected rejected) {
      throw rejected.isNotFound() ? new FollowerTerm.Ended() : rejected;
    }
  }

  private void align(FollowerTerm term, ShadowDirection direction) throws InterruptedException {
    if (term.phase() == Phase.FENCING) {
      return;
    }
    var status = etcd.currentMember().status();
    term.edit(
        report -> report.setEtcdSizeBytes(status.getDbSize()).setEtcdVersion(status.getVersion()));
    direction.align(Care.USUAL);
  }

  private static void sample(ShadowParts parts, ResponseComparison comparison)
      throws InterruptedException {
    var known = parts.term().known();
    long revision = parts.progress().position();
    if (known.getReport().getPhase() == Phase.FOLLOWING && revision != 0) {
      if (parts.term().figures().getOpenDifferences() == 0) {
        comparison.forgetDifferences();
      }
      comparison.sample(revision, known.getCompactRevision());
    }
  }

  private void execute(ShadowParts parts, ShadowDirection direction, ResponseComparison comparison)
      throws InterruptedException {
    var term = parts.term();
    if (isSwitching(term.phase())) {
      var attempt = lastSwitch;
      if (attempt == null || !attempt.isOf(term.known().getReport())) {
        attempt = new ShadowSwitch(parts, direction, comparison);
        lastSwitch = attempt;
      }
      attempt.run();
      if (term.phase() != Phase.SWITCHED) {
        term.event("aborted the switch: " + term.known().getReport().getAbortReason());
      }
    }
    if (term.phase() == Phase.ABORTING) {
      FromEtcd.liftFences(parts);
      var _ =
          term.update(edit -> {
            boolean aborting = edit.phase() == Phase.ABORTING;
            edit.report.setPhase(Phase.FOLLOWING);
            return aborting;
          });
    }
  }
}
