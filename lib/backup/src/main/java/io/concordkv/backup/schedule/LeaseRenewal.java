package io.concordkv.backup.schedule;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.repository.WriterLease;
import io.concordkv.base.ConcordException;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;

/// Acquires and renews the [WriterLease] of a schedule. On the loop.
///
/// 1. It looks at the repository. A refused cluster ends here, so its token never grows.
/// 2. At its start, it gives the previous writer the time for a renewal, and looks again. So a
///    running cluster keeps the lease, although a recent clone has its token. Disks are copied
///    before a member starts, so the uptime of a member with the newest token counts as waiting.
/// 3. It chooses the next token, and waits until the cluster has replicated it.
/// 4. It stores the token in the repository.
///
/// The token is [TargetState#count], which all releases store and never decrease. A renewal keeps
/// its parity, which selects the reader of the journals.
final class LeaseRenewal {
  private static final long SHORTEST_PERIOD_MILLIS = 1000;
  private static final long LONGEST_PERIOD_MILLIS = 5000;

  final WriterLease lease;
  private final RepositoryWorker worker;
  private final Runnable onTakeover;
  private final long uptimeMillis;

  /// The current fencing token. It never decreases.
  private long count;

  /// The token that waits for its replication, or 0 if none waits.
  private long proposed;

  /// The time of the next look at the lease.
  private long dueNanos;

  /// Whether a look or a renewal is running.
  private boolean busy;

  /// Whether the wait for the previous holder has started. It happens at most once.
  private boolean waited;

  /// Whether an attempt has stored the lease or has failed.
  private boolean settled;

  private boolean stopped;

  /// The error of the last attempt, or empty after a success.
  private String error = "";

  /// @param samePlace whether `count` comes from the same target
  /// @param uptime the time since the start of this member
  /// @param onTakeover runs if the newest backup may have the writes of another cluster
  LeaseRenewal(
      RepositoryWorker worker,
      long count,
      boolean samePlace,
      boolean adopts,
      Duration uptime,
      Runnable onTakeover) {
    uptimeMillis = uptime.toMillis();
    this.worker = worker;
    this.count = count;
    this.onTakeover = onTakeover;
    var usual =
        samePlace && count >= WriterLease.LEAST_TOKEN
            ? WriterLease.Takeover.NEVER
            : WriterLease.Takeover.IF_IDLE;
    lease =
        new WriterLease(worker.repository(), count, adopts ? WriterLease.Takeover.ALWAYS : usual);
    dueIn(0);
  }

  /// @param replicated the count in the state of the cluster
  /// @param ownership fails on the worker if the repository is not that of the cluster
  void sweep(
      long replicated, BackupSchedule schedule, long founding, String backup, Runnable ownership) {
    if (busy) {
      return;
    }
    long period =
        schedule.continuous()
            ? Math.clamp(schedule.uploadMillis(), SHORTEST_PERIOD_MILLIS, LONGEST_PERIOD_MILLIS)
            : LONGEST_PERIOD_MILLIS;
    long token = proposed;
    long now = nowMillis();
    if (token != 0 && replicated >= token) {
      busy = true;
      proposed = 0;
      worker.run(
          () -> {
            ownership.run();
            return lease.renew(token, founding, now, period, backup);
          },
          Completion.of(stored -> renewed(stored, period), this::failed));
    } else if (token == 0 && worker.env().clock().nanos() - dueNanos >= 0) {
      busy = true;
      long ofOtherLeader = replicated > count ? replicated : 0;
      worker.run(
          () -> {
            lease.accept(ofOtherLeader);
            ownership.run();
            return lease.look(founding);
          },
          Completion.of(previous -> looked(previous, replicated), this::failed));
    }
  }

  private void looked(WriterLease.Previous previous, long replicated) {
    busy = false;
    if (previous.takesOver() && !stopped) {
      onTakeover.run();
    }
    long waitMillis =
        Math.min(previous.periodMillis(), LONGEST_PERIOD_MILLIS)
            + WriterLease.SLACK_MILLIS
            - (previous.takesOver() ? 0 : uptimeMillis);
    if (!waited && previous.periodMillis() > 0 && waitMillis > 0) {
      dueIn(waitMillis);
    } else {
      long least = Math.max(Math.max(count, replicated), previous.token()) + 1;
      least = Math.max(least, Math.max(nowMillis(), WriterLease.LEAST_TOKEN));
      count = least + (least - count) % 2;
      proposed = count;
    }
    waited = true;
  }

  private void renewed(boolean stored, long periodMillis) {
    busy = false;
    settled |= stored;
    error = stored ? "" : error;
    dueIn(stored ? periodMillis : 0);
  }

  private void failed(ConcordException failure) {
    busy = false;
    settled = true;
    error = String.valueOf(failure.getMessage());
    dueIn(SHORTEST_PERIOD_MILLIS);
  }

  private void dueIn(long millis) {
    dueNanos = worker.env().clock().nanos() + Duration.ofMillis(millis).toNanos();
  }

  private long nowMillis() {
    return worker.env().clock().wall().toEpochMilli();
  }

  /// Whether the first attempt has ended. Uploads also start after a failure, so that they keep the
  /// journals; the lease stops their writes.
  boolean isSettled() {
    return settled;
  }

  long count() {
    return count;
  }

  void countBackup() {
    count++;
  }

  String error() {
    return error;
  }

  /// @param release whether the schedule has ended
  void stop(boolean release) {
    stopped = true;
    if (release) {
      worker.run(
          () -> {
            lease.release();
            return true;
          },
          Completion.of(_ -> {}, _ -> {}));
    }
  }
}
