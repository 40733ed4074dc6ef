package io.concordkv.embedded.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.storage.engine.WriteBatch;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The task that replaces or extends the whole content of a store: a migration to another engine or
/// an ingestion of tables. One runs at a time. A migration that only has to remove the old engine
/// does not block an ingestion.
///
/// Owned by the store's loop.
final class ExclusiveTask {
  /// The running migration, or null.
  private @Nullable EngineMigration migration;

  /// The running ingestion, or null.
  private @Nullable IngestionJob ingestion;

  /// The reason why no task can begin; null if one can.
  private @Nullable ConcordException refusal(boolean closing) {
    var reason =
        closing
            ? "the store is closed"
            : migration != null && !migration.hasMoved()
                ? "a migration of the store is already in progress"
                : ingestion != null ? "an ingestion of tables is already in progress" : null;
    return reason == null ? null : new ConcordException(ErrorCode.CANCELED, reason);
  }

  /// Begins a migration.
  ///
  /// @param retry runs instead when the previous migration has removed its old engine
  void migrate(
      EngineMigration.Request request,
      boolean closing,
      Runnable retry,
      Supplier<EngineMigration> create) {
    var refusal = refusal(closing);
    if (refusal != null) {
      request.failed().accept(refusal);
    } else if (migration != null) {
      migration.awaitEnd(request, retry);
    } else {
      migration = create.get();
      migration.begin();
    }
  }

  /// Begins an ingestion.
  void ingest(IngestionJob.Request request, boolean closing, Supplier<IngestionJob> create) {
    var refusal = refusal(closing);
    if (refusal != null) {
      request.failed().accept(refusal);
      return;
    }
    try {
      ingestion = create.get();
      ingestion.begin();
    } catch (ConcordException refused) {
      request.failed().accept(refused);
    }
  }

  void endMigration() {
    migration = null;
  }

  void endIngestion() {
    ingestion = null;
  }

  /// Passes on a commit that was written to the current engine.
  void add(WriteBatch batch) {
    if (migration != null) {
      migration.add(batch);
    }
  }

  /// Whether commits have to wait.
  boolean isStalled() {
    return (migration != null && migration.isStalled())
        || (ingestion != null && ingestion.isPausing());
  }

  /// The log after this commit must be kept.
  long logNeededFrom() {
    return migration == null ? Long.MAX_VALUE : migration.logNeededFrom();
  }

  /// Cancels the migration, unless the store already uses the new engine.
  void cancelMigration(String reason) {
    if (migration != null) {
      migration.cancel(new ConcordException(ErrorCode.CANCELED, reason));
    }
  }

  /// Cancels the task because the store closes.
  void cancel() {
    cancelMigration("the store was closed before the end");
    if (ingestion != null) {
      ingestion.cancel();
    }
  }

  /// Whether no task is left, or only waits for the readers of an old engine.
  boolean isIdle() {
    return ingestion == null && (migration == null || migration.isAwaitingReaders());
  }

  /// Closes the files of the old engine.
  void release() {
    if (migration != null) {
      migration.release();
    }
  }
}
