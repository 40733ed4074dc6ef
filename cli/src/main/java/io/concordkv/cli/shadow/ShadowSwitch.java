package io.concordkv.cli.shadow;

import io.concordkv.cli.print.GoText;
import io.concordkv.cli.shadow.ShadowDirection.Care;
import io.concordkv.client.ClientException;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowReportOrBuilder;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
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

  private final ShadowParts parts;
  private final FollowerTerm term;
  private final ShadowDirection direction;
  private final ResponseComparison comparison;
  private final ShadowReport request;
  private final EtcdFence fence;

  /// Whether this attempt has sent the call that fences etcd, and the update of step 3.
  private volatile boolean fenced;

  private boolean committing;
  private @Nullable String abortReason;

  ShadowSwitch(ShadowParts parts, ShadowDirection direction, ResponseComparison comparison) {
    this.parts = parts;
    this.direction = direction;
    this.comparison = comparison;
    term = parts.term();
    request = term.known().getReport();
    fence = EtcdFence.create(parts.etcd(), request.getId());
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
        var _ = within(System.nanoTime(), Duration.ofDays(1), this::compare);
      }
      long startNanos = System.nanoTime();
      if (request.getPhase() == Phase.FENCING) {
        // The pause began under another follower.
        long earlier = Math.max(0, System.currentTimeMillis() - request.getSwitchedMillis());
        startNanos -= TimeUnit.MILLISECONDS.toNanos(earlier);
      } else {
        advance(
            Phase.FENCING,
            edit -> {
              edit.report.setSwitchedMillis(System.currentTimeMillis());
              edit.mode = request.getReversed() ? ShadowMode.CLOSED : edit.mode;
            });
      }
      var limit = Duration.ofMillis(request.getMaxPauseMillis());
      commit(within(startNanos, limit, this::drain), startNanos);
    } catch (FollowerTerm.Ended ended) {
      liftOwnFence();
      throw ended;
    } catch (RuntimeException failure) {
      boolean stopped = Thread.interrupted();
      abort(stopped ? "the follower was stopped" : FollowerJobs.describe(failure));
    } catch (InterruptedException stopped) {
      abort("the follower was stopped");
      throw stopped;
    }
  }

  /// Runs `step` until it ends, its time is over, or the operator has aborted the switch.
  private long within(long startNanos, Duration limit, Callable<Long> step)
      throws InterruptedException {
    var task = new FutureTask<>(step);
    if (System.nanoTime() - startNanos < limit.toNanos()) {
      Thread.ofPlatform().daemon().name("the switch").start(task);
    }
    try {
      while (isWanted(term.known().getReport())) {
        long leftNanos = limit.toNanos() - (System.nanoTime() - startNanos);
        if (leftNanos <= 0) {
          throw new ShadowObstacle(
              "the pause has exceeded --max-pause=" + GoText.duration(limit.toNanos()));
        }
        try {
          return task.get(Math.min(leftNanos, POLL.toNanos()), TimeUnit.NANOSECONDS);
        } catch (TimeoutException running) {
          // The loop checks the time and the phase again.
        }
      }
      throw new ShadowObstacle("another command has canceled or replaced it");
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException(failed.getCause());
    } finally {
      task.cancel(true);
    }
  }

  private boolean isWanted(ShadowReportOrBuilder report) {
    return report.getAttempt() == request.getAttempt()
        && (report.getPhase() == Phase.COMPARING || report.getPhase() == Phase.FENCING);
  }

  private long compare() throws InterruptedException {
    if (EtcdFence.hasOtherAlarm(parts.etcd(), request.getId())) {
      throw new ShadowObstacle("etcd has the alarm CORRUPT: see `etcdctl alarm list`");
    }
    requireWritableCopy();
    catchUp();
    comparison.compareAll(parts.progress()::position);
    requireNoDifference();
    direction.align(Care.FULL);
    requireEqualLogins();
    if (!request.getReversed()) {
      OldMembers.survey(parts);
    }
    catchUp();
    return 0;
  }

  private void catchUp() throws InterruptedException {
    long startNanos = System.nanoTime();
    while (!parts.progress().await(direction.sourceRevision(), MAX_LAG)) {
      requireNoDifference();
      if (System.nanoTime() - startNanos > CATCH_UP.toNanos()) {
        throw new ShadowObstacle(
            "the copy lags by more than 1 s. " + term.known().getReport().getProblem());
      }
    }
  }

  private void requireNoDifference() {
    if (term.figures().getOpenDifferences() > 0) {
      throw new ShadowObstacle("the keyspace and etcd differ. See `concord shadow status`");
    }
  }

  private void requireWritableCopy() {
    var alarms =
        request.getReversed()
            ? parts.etcd().client().maintenance().alarms()
            : parts.keyspace().call(client -> client.maintenance().alarms());
    if (alarms.getAlarmsCount() > 0) {
      throw new ShadowObstacle(
          "%s has the alarm %s, and would reject writes. Remove its cause, and disarm it"
              .formatted(
                  request.getReversed() ? "etcd" : "the keyspace", alarms.getAlarms(0).getAlarm()));
    }
  }

  /// The store that the clients move to must not admit everybody, or lock them out.
  private void requireEqualLogins() {
    var keyspace = parts.keyspace().status();
    boolean etcd = term.figures().getEtcdRequiresLogin();
    boolean here = keyspace.getAuthEnabled();
    if (request.getReversed() && here && !etcd) {
      throw new ShadowObstacle(
          "the keyspace requires a login, and etcd would admit everybody. Run `etcdctl auth enable`");
    } else if (!request.getReversed() && etcd && !here) {
      throw new ShadowObstacle(
          "etcd requires a login, and the keyspace would admit everybody. Give it users, and run `concord auth enable`");
    } else if (here && !etcd && keyspace.getCopiesUsers()) {
      throw new ShadowObstacle(
          "etcd no longer requires a login, but the keyspace does. If that is intended, run `concord auth disable`");
    }
  }

  /// Returns the last revision.
  private long drain() throws InterruptedException {
    if (!request.getReversed()) {
      fenced = true;
      fence.raise();
    }
    long revision = direction.sourceRevision();
    while (!parts.progress().await(revision, POLL)) {
      requireNoDifference();
    }
    comparison.compareCounts(revision);
    direction.align(Care.FINAL);
    requireWritableCopy();
    requireNoDifference();
    requireEqualLogins();
    var last = parts.etcd().header();
    if (last.getRevision() != revision || last.getClusterId() != request.getEtcdCluster()) {
      throw new ShadowObstacle("etcd has changed after the revision " + revision);
    } else if (!request.getReversed() && !fence.isActive()) {
      throw new ShadowObstacle("somebody has disarmed the alarm that fences etcd");
    }
    return revision;
  }

  private void commit(long revision, long startNanos) throws InterruptedException {
    committing = true;
    advance(
        Phase.SWITCHED,
        edit -> {
          edit.ifRevision = revision;
          edit.report
              .setSwitchedRevision(revision)
              .setPauseMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos))
              .setLagMillis(0)
              .clearProblem();
          if (!request.getReversed()) {
            edit.mode = ShadowMode.OPEN;
            edit.report.addAllRunningMembers(edit.report.getMemberAddressesList());
          }
        });
  }

  private void advance(Phase next, Consumer<ShadowKeyspace.Edit> more) throws InterruptedException {
    var after =
        term.update(edit -> {
          boolean wanted = isWanted(edit.report);
          edit.report.setPhase(next);
          more.accept(edit);
          return wanted;
        });
    if (after.getReport().getPhase() != next
        || after.getReport().getAttempt() != request.getAttempt()) {
      throw new ShadowObstacle("another command has canceled or replaced it");
    }
  }

  /// Has no effect if an update of step 3 with an unknown outcome has succeeded.
  private void abort(String reason) throws InterruptedException {
    abortReason = reason;
    liftOwnFence();
    var _ = term.update(edit -> isWanted(edit.report) && abort(edit, reason));
  }

  /// Whether this is the attempt that `report` requests.
  boolean isOf(ShadowReport report) {
    return report.getAttempt() == request.getAttempt();
  }

  /// Ends the switch in `edit`, which has the phase `COMPARING` or `FENCING`. Returns true.
  static boolean abort(ShadowKeyspace.Edit edit, String reason) {
    boolean reversed = edit.report.getReversed();
    edit.mode = reversed ? ShadowMode.OPEN : edit.mode;
    edit.report
        .setPhase(edit.phase() == Phase.FENCING && !reversed ? Phase.ABORTING : Phase.FOLLOWING)
        .setAbortReason(FollowerTerm.shorten(reason));
    return true;
  }

  /// It needs no answer of the keyspace, so etcd serves again even if ConcordKV has failed. Another
  /// follower that completes the switch has a fence of its own.
  private void liftOwnFence() {
    try {
      if (fenced && !committing) {
        fence.lift();
      }
    } catch (ClientException silent) {
      // The phase `ABORTING` lifts it.
    }
  }
}
