package io.concordkv.backup.schedule;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.Completion;
import io.concordkv.backup.repository.BackupForks;
import java.time.Duration;

/// Looks regularly for [forks][BackupForks] in the target of a schedule. On the loop.
final class ForkWatch {
  private static final long SHORTEST_PAUSE_NANOS = Duration.ofSeconds(10).toNanos();
  private static final long LONGEST_PAUSE_NANOS = Duration.ofHours(1).toNanos();

  /// A pause is this many times as long as the check, so a large repository is checked less often.
  private static final int PAUSE_FACTOR = 100;

  private final RepositoryWorker worker;
  private String error = "";
  private String checkedBackup = "";
  private long dueNanos;
  private boolean busy;

  private record Result(String error, long nanos) {}

  ForkWatch(RepositoryWorker worker) {
    this.worker = worker;
  }

  /// @param backup the newest one of the schedule. A new one may have ended a fork
  void sweep(String backup) {
    var clock = worker.env().clock();
    if (busy || (backup.equals(checkedBackup) && clock.nanos() - dueNanos < 0)) {
      return;
    }
    busy = true;
    checkedBackup = backup;
    worker.run(
        () -> {
          long start = clock.nanos();
          return new Result(
              BackupForks.of(worker.repository()).problem().orElse(""), clock.nanos() - start);
        },
        // Uploads and probes report a failing target.
        Completion.of(this::checked, _ -> checked(new Result(error, 0))));
  }

  private void checked(Result result) {
    busy = false;
    error = result.error;
    dueNanos =
        worker.env().clock().nanos()
            + Math.clamp(result.nanos * PAUSE_FACTOR, SHORTEST_PAUSE_NANOS, LONGEST_PAUSE_NANOS);
  }

  /// Empty: no fork is open.
  String error() {
    return error;
  }
}
