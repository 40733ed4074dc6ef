package io.concordkv.backup.schedule;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// Restores the newest backup of a schedule into a temporary node from time to time. On the loop.
final class ScheduledProofs {
  private static final long RETRY_MILLIS = Duration.ofHours(1).toMillis();

  /// The pause after an attempt that has ended before its restore.
  private static final long EARLY_RETRY_MILLIS = Duration.ofSeconds(10).toMillis();

  private final RepositoryWorker worker;

  /// Attempts end before their restore.
  private final LastingFault unread;

  /// The last successful proof, or `NONE`.
  private RestoreProof last;

  /// The error of the last attempt, or null.
  private @Nullable ConcordException failure;

  /// The backup of the last attempt, or empty.
  private String tried = "";

  /// The end of that attempt.
  private long triedMillis;

  /// Whether the last attempt has reached its restore.
  private boolean restored;

  /// Whether a proof is running.
  private boolean busy;

  ScheduledProofs(RepositoryWorker worker, RestoreProof last) {
    this.worker = worker;
    unread = new LastingFault(worker.env().clock());
    // Stored data may have a passed proof that has compared no shard. It does not count.
    this.last = last.comparedShards() == 0 ? RestoreProof.NONE : last;
  }

  /// @param periodMillis the time between two proofs, or 0 for no proofs
  /// @param writtenMillis a reader must find the backup up to this time
  void sweep(long periodMillis, String backup, long writtenMillis, RestoreProof.Prover prover) {
    if (periodMillis == 0) {
      failure = null;
    } else if (!busy && isDue(periodMillis, backup)) {
      busy = true;
      Completion<RestoreProof> end =
          Completion.of(proof -> compared(backup, proof), error -> ended(backup, true, error));
      worker.run(
          () -> requireEnd(backup, writtenMillis),
          Completion.of(
              _ -> prover.prove(worker, backup, end), error -> ended(backup, false, error)));
    }
  }

  /// Runs on the worker.
  private boolean requireEnd(String backup, long writtenMillis) {
    long foundMillis = worker.repository().summary(backup).endMillis();
    if (foundMillis < writtenMillis) {
      throw new BackupException(
          BackupException.Kind.TARGET,
          "a reader finds it only up to %s, but it was saved up to %s. The listing of the target is cut or delayed"
              .formatted(Instant.ofEpochMilli(foundMillis), Instant.ofEpochMilli(writtenMillis)));
    }
    return true;
  }

  private void compared(String backup, RestoreProof proof) {
    if (proof.comparedShards() == 0) {
      ended(
          backup,
          true,
          new ConcordException(
              ErrorCode.BACKUP_DAMAGED,
              "it has compared no shard, because the backup has no hashes"));
    } else {
      last = proof;
      ended(backup, true, null);
    }
  }

  private boolean isDue(long periodMillis, String backup) {
    // The proof of an empty cluster says little about its later data.
    long pause = last.keys() == 0 ? Math.min(periodMillis, RETRY_MILLIS) : periodMillis;
    long retryMillis = restored ? RETRY_MILLIS : EARLY_RETRY_MILLIS;
    return failure == null
        ? Math.abs(nowMillis() - last.millis()) >= pause
            || (last.keys() == 0 && !backup.equals(last.backup()))
        : !backup.equals(tried)
            || Math.abs(nowMillis() - triedMillis) >= Math.min(periodMillis, retryMillis);
  }

  private void ended(String backup, boolean restored, @Nullable ConcordException error) {
    this.restored = restored;
    busy = false;
    if (!backup.equals(tried)) {
      unread.observe(false);
    }
    unread.observe(!restored);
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
    return isDamaged() && tried.equals(backup) && (restored || unread.lasts());
  }

  private boolean isDamaged() {
    return failure != null && failure.code() == ErrorCode.BACKUP_DAMAGED;
  }

  /// Older backups stay while a proof reads one, and after a proof has found damage.
  boolean allowsPruning() {
    return !busy && !isDamaged();
  }
}
