package io.concordkv.backup.schedule;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.Completion;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Restores the newest backup of a schedule into a temporary node from time to time. On the loop.
final class ScheduledProofs {
  private static final long RETRY_MILLIS = Duration.ofHours(1).toMillis();

  private final RepositoryWorker worker;
  private RestoreProof last;
  private @Nullable ConcordException failure;
  private String tried = "";
  private long triedMillis;
  private boolean busy;

  ScheduledProofs(RepositoryWorker worker, RestoreProof last) {
    this.worker = worker;
    this.last = last;
  }

  /// @param periodMillis 0: no proofs
  void sweep(long periodMillis, String backup, RestoreProof.Prover prover) {
    if (periodMillis == 0) {
      failure = null;
    } else if (!busy && isDue(periodMillis, backup)) {
      busy = true;
      prover.prove(
          worker,
          backup,
          Completion.of(
              proof -> {
                last = proof;
                ended(backup, null);
              },
              error -> ended(backup, error)));
    }
  }

  private boolean isDue(long periodMillis, String backup) {
    // The proof of an empty cluster says little about its later data.
    long pause = last.keys() == 0 ? Math.min(periodMillis, RETRY_MILLIS) : periodMillis;
    return failure == null
        ? Math.abs(nowMillis() - last.millis()) >= pause
            || (last.keys() == 0 && !backup.equals(last.backup()))
        : !backup.equals(tried)
            || Math.abs(nowMillis() - triedMillis) >= Math.min(periodMillis, RETRY_MILLIS);
  }

  private void ended(String backup, @Nullable ConcordException error) {
    busy = false;
    failure = error;
    tried = backup;
    triedMillis = nowMillis();
  }

  private long nowMillis() {
    return worker.env().clock().wall().toEpochMilli();
  }

  RestoreProof last() {
    return last;
  }

  /// Empty unless the last attempt has failed.
  String error() {
    return failure == null
        ? ""
        : "the trial restore of the backup " + tried + " has failed: " + failure.getMessage();
  }

  boolean foundDamageIn(String backup) {
    return failure != null && failure.code() == ErrorCode.BACKUP_DAMAGED && tried.equals(backup);
  }

  /// Older backups stay while a proof reads one, and after a proof has found damage.
  boolean allowsPruning() {
    return !busy && !foundDamageIn(tried);
  }
}
