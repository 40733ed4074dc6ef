package io.concordkv.shadow;

import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowReportOrBuilder;
import io.concordkv.shadow.ShadowDirection.Care;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// One attempt to move the clients from the source to its copy, in either direction.
///
/// 1. `COMPARING`: it compares all keys while clients still write. So the pause does not grow with
///    the data: later revisions are checked one by one.
/// 2. `FENCING`: it stops the writes of the source, waits for the last revision, and aligns leases
///    and users.
/// 3. `SWITCHED`: one update opens the copy. It is the commit point. An abort is an update of the
///    same row, so only one of both takes effect.
///
/// Invariant: the fence is lifted only if step 3 can no longer happen with it.
final class ShadowSwitch {
  private static final Duration CATCH_UP = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(100);

  /// The fence waits until the copy reaches the source within this time.
  private static final Duration MAX_LAG = Duration.ofSeconds(1);

  private final ShadowHost host;
  private final EtcdAccess etcd;
  private final OldMembers members;
  private final ReplicatorEpoch epoch;
  private final ShadowDirection direction;
  private final ShadowCopy copy;
  private final ShadowReport request;
  private final EtcdFence fence;

  /// Whether this attempt has sent the call that fences etcd.
  private volatile boolean fenced;

  /// The last revision of the source.
  private volatile long revision;

  /// Whether this attempt may have sent the update of step 3.
  private boolean committing;

  /// The reason for the abort, which is repeated until it is stored, or null.
  private @Nullable String abortReason;

  ShadowSwitch(
      ReplicatorEpoch epoch,
      ShadowReport request,
      EtcdAccess etcd,
      ShadowCopy copy,
      OldMembers members) {
    this.epoch = epoch;
    this.request = request;
    this.etcd = etcd;
    this.copy = copy;
    this.members = members;
    host = epoch.host;
    direction = copy.direction();
    fence =
        EtcdFence.of(
            etcd.any(), request.getEtcdCluster(), request.getId(), host.random().nextInt());
  }

  /// Returns when the attempt has succeeded or is aborted. If the keyspace could not store an
  /// abort, the next call repeats only that: nobody waits for the switch any more.
  void run() throws InterruptedException {
    if (abortReason != null) {
      abort(abortReason);
      return;
    }
    try {
      if (request.getPhase() == Phase.COMPARING) {
        within(host.nanos(), Duration.ofDays(1), this::compare);
      }
      long startNanos = host.nanos();
      if (request.getPhase() == Phase.FENCING) {
        // The pause began under another replicator.
        long earlier = Math.max(0, host.millis() - request.getSwitchedMillis());
        startNanos -= TimeUnit.MILLISECONDS.toNanos(earlier);
      } else {
        advance(Phase.FENCING, edit -> edit.fence(host.millis()));
      }
      var limit = Duration.ofMillis(request.getMaxPauseMillis());
      within(startNanos, limit, this::drain);
      commit(startNanos);
    } catch (ReplicatorEpoch.Ended ended) {
      liftOwnFence();
      throw ended;
    } catch (RuntimeException failure) {
      boolean stopped = host.takeInterrupt();
      abort(stopped ? "the replicator was stopped" : host.describe(failure));
    } catch (InterruptedException stopped) {
      abort("the replicator was stopped");
      throw stopped;
    }
  }

  /// Runs `step` until it ends, its time is over, or the operator has aborted the switch.
  private void within(long startNanos, Duration limit, ReplicatorJobs.Job step)
      throws InterruptedException {
    var left = timeLeft(startNanos, limit);
    var failure =
        new AtomicReference<@Nullable RuntimeException>(
            new ShadowObstacle("the thread of the switch has ended unexpectedly"));
    var task =
        host.start(
            "the switch",
            () -> {
              try {
                step.run();
                failure.set(null);
              } catch (RuntimeException failed) {
                failure.set(failed);
              } catch (InterruptedException abandoned) {
                host.currentTask().interrupt();
              }
            });
    try {
      while (!task.join(Collections.min(List.of(left, POLL)))) {
        left = timeLeft(startNanos, limit);
      }
    } finally {
      task.interrupt();
    }
    var failed = failure.get();
    if (failed != null) {
      throw failed;
    }
  }

  private Duration timeLeft(long startNanos, Duration limit) {
    var left = limit.minusNanos(host.nanos() - startNanos);
    if (!isWanted(epoch.known().getReport())) {
      throw new ShadowObstacle("another command has canceled or replaced the switch");
    } else if (!left.isPositive()) {
      throw new ShadowObstacle("the pause has exceeded --max-pause=" + limit.toMillis() + "ms");
    }
    return left;
  }

  private boolean isWanted(ShadowReportOrBuilder report) {
    return report.getAttempt() == request.getAttempt() && ShadowReports.isSwitching(report);
  }

  private void compare() throws InterruptedException {
    if (EtcdFence.hasOtherAlarm(etcd.any(), AlarmType.CORRUPT, request.getId())) {
      throw new ShadowObstacle("etcd has the alarm CORRUPT: see `etcdctl alarm list`");
    }
    requireWritableCopy();
    catchUp();
    copy.compareAll();
    requireNoDifference();
    direction.align(Care.FULL);
    requireEqualLogins();
    if (!request.getReversed()) {
      epoch.edit(new EtcdSurvey(host, etcd, request)::addTo);
    }
    catchUp();
  }

  private void catchUp() throws InterruptedException {
    long startNanos = host.nanos();
    while (!copy.await(direction.sourceRevision(), MAX_LAG)) {
      requireNoDifference();
      if (host.nanos() - startNanos > CATCH_UP.toNanos()) {
        throw new ShadowObstacle(
            "the copy lags by more than 1 s. " + epoch.known().getReport().getProblem());
      }
    }
  }

  private void requireNoDifference() {
    if (epoch.figures().getOpenDifferences() > 0) {
      throw new ShadowObstacle("the keyspace and etcd differ. See `concord shadow status`");
    }
  }

  private void requireWritableCopy() {
    var alarms = request.getReversed() ? etcd.any().alarms() : epoch.keyspace.alarms();
    if (!alarms.isEmpty()) {
      throw new ShadowObstacle(
          "%s has the alarm %s, and would reject writes. Remove its cause, and disarm it"
              .formatted(
                  request.getReversed() ? "etcd" : "the keyspace", alarms.getFirst().getAlarm()));
    }
  }

  /// The store that the clients move to must not admit everybody, or lock them out.
  private void requireEqualLogins() {
    var keyspace = epoch.keyspace.status();
    boolean there = epoch.figures().getEtcdRequiresLogin();
    boolean here = keyspace.getAuthEnabled();
    if (request.getReversed() && here && !there) {
      throw new ShadowObstacle(
          "the keyspace requires a login, and etcd would admit everybody. Run `etcdctl auth enable`");
    } else if (!request.getReversed() && there && !here) {
      throw new ShadowObstacle(
          "etcd requires a login, and the keyspace would admit everybody. Give it users, and run `concord auth enable`");
    } else if (here && !there && keyspace.getCopiesUsers()) {
      throw new ShadowObstacle(
          "etcd no longer requires a login, but the keyspace does. If that is intended, run `concord auth disable`");
    }
  }

  private void drain() throws InterruptedException {
    if (!request.getReversed()) {
      fenced = true;
      fence.raise(epoch.figures().getOldEtcd());
    }
    revision = direction.sourceRevision();
    while (!copy.await(revision, POLL)) {
      requireNoDifference();
    }
    copy.compareCounts(revision);
    direction.align(Care.FINAL);
    requireWritableCopy();
    requireNoDifference();
    requireEqualLogins();
    if (RollbackMarker.isSet(etcd.any(), epoch.figures())) {
      throw new ShadowObstacle("a rollback to etcd was forced");
    } else if (!request.getReversed()) {
      fence.prove(host, etcd, epoch.figures().getOldEtcd());
    }
    long readNanos = host.nanos();
    var last = etcd.any().header();
    if (last.getRevision() != revision || last.getClusterId() != request.getEtcdCluster()) {
      throw new ShadowObstacle("etcd has changed after the revision " + revision);
    } else if (!request.getReversed()) {
      members.verify(readNanos);
    }
  }

  private void commit(long startNanos) throws InterruptedException {
    committing = true;
    if (!request.getReversed()) {
      epoch.edit(report -> {
        ShadowReports.retire(report, revision, epoch.known().getCopiesUsers());
        report.clearRunningMembers().addAllRunningMembers(report.getMemberAddressesList());
      });
    }
    advance(
        Phase.SWITCHED,
        edit -> edit.commit(revision, TimeUnit.NANOSECONDS.toMillis(host.nanos() - startNanos)));
  }

  private void advance(Phase next, Predicate<ShadowEdit> transition) throws InterruptedException {
    var after = epoch.update(edit -> isWanted(edit.report) && transition.test(edit));
    if (after.getReport().getPhase() != next
        || after.getReport().getAttempt() != request.getAttempt()) {
      throw new ShadowObstacle("another command has canceled or replaced the switch");
    }
  }

  /// Has no effect if an update of step 3 with an unknown outcome has succeeded.
  private void abort(String reason) throws InterruptedException {
    abortReason = reason;
    liftOwnFence();
    var _ = epoch.update(edit -> isWanted(edit.report) && edit.abort(reason));
  }

  /// Whether this is the attempt that `report` requests.
  boolean isOf(ShadowReport report) {
    return report.getAttempt() == request.getAttempt();
  }

  /// It needs no response of the keyspace, so etcd serves again even if ConcordKV has failed.
  /// Another replicator that completes the switch has a fence of its own.
  private void liftOwnFence() {
    try {
      if (fenced && !committing) {
        fence.lift();
      }
    } catch (RuntimeException silent) {
      // The phase `ABORTING` lifts it.
    }
  }
}
