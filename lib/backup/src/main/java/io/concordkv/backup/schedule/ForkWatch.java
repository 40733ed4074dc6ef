package io.concordkv.backup.schedule;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.repository.BackupForks;
import io.concordkv.backup.repository.ForkScan;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Looks regularly for [forks][BackupForks] in the target of a schedule. On the loop.
final class ForkWatch {
  private static final long SHORTEST_PAUSE_NANOS = Duration.ofSeconds(10).toNanos();
  private static final long LONGEST_PAUSE_NANOS = Duration.ofHours(1).toNanos();

  /// A pause is this many times as long as the check, so a large repository is checked less often.
  private static final int PAUSE_FACTOR = 25;

  private final RepositoryWorker worker;

  /// The description of a fork, or empty.
  private String error;

  /// The newest backup at the last check. A newer one starts a check at once.
  private String checkedBackup = "";

  /// The time of the next regular check.
  private long dueNanos;

  /// Whether a check is running.
  private boolean busy;

  private boolean stopped;

  /// The last complete scan. Only the worker calls it.
  private @Nullable ForkScan last;

  /// @param knownError that of the previous leader. A fork in it holds until the first scan ends
  ForkWatch(RepositoryWorker worker, String knownError) {
    this.worker = worker;
    error = knownError.startsWith(BackupForks.HEADLINE) ? knownError : "";
  }

  /// @param backup the newest one of the schedule. A new one may have ended a fork
  void sweep(String backup) {
    var clock = worker.env().clock();
    if (busy || (backup.equals(checkedBackup) && clock.nanos() - dueNanos < 0)) {
      return;
    }
    busy = true;
    checkedBackup = backup;
    long start = clock.nanos();
    var previous = last;
    // Uploads and probes report a failing target.
    Completion<String> end =
        Completion.of(problem -> checked(problem, clock.nanos() - start), _ -> checked(error, 0));
    worker.run(
        () -> previous == null ? new ForkScan(worker.repository()) : previous.again(backup),
        end.after(scan -> complete(scan, end)));
  }

  private void complete(ForkScan scan, Completion<String> end) {
    worker.repeatSlowly(
        scan::step,
        () -> !stopped,
        end.after(_ -> {
          last = scan;
          worker.run(() -> scan.finish().problem().orElse(""), end);
        }));
  }

  void stop() {
    stopped = true;
  }

  private void checked(String problem, long nanos) {
    busy = false;
    error = problem;
    dueNanos =
        worker.env().clock().nanos()
            + Math.clamp(nanos * PAUSE_FACTOR, SHORTEST_PAUSE_NANOS, LONGEST_PAUSE_NANOS);
  }

  /// The error about an open fork, or empty if none is open.
  String error() {
    return error;
  }
}
