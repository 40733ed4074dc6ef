package io.concordkv.embedded.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.embedded.lock.LockMode;
import io.concordkv.embedded.lock.LockRequest;
import io.concordkv.embedded.lock.LockScope;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.embedded.lock.StoreLocks;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.ingest.IngestingEngine;
import io.concordkv.storage.engine.ingest.Intake;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Adds prepared tables to a store in use.
///
/// 1. Workers check and copy the tables.
/// 2. The key ranges of the tables are locked, as a transaction would lock them, so that keys
///    locked by others do not change.
/// 3. Commits pause. The tables become one commit with the next number. The engine makes durable,
///    in this order, all earlier commits, the tables, and that number.
///
/// The log does not contain the tables. After a crash, each record of the log is either older than
/// the tables and not needed, or newer and replayed.
///
/// Owned by the store's loop.
public final class IngestionJob {
  private static final Duration RETRY_DELAY = Duration.ofMillis(1);

  /// The tables to add, and the listeners. Exactly one of `done` and `failed` is called.
  ///
  /// @param transaction the number under which the ranges are locked
  /// @param done receives [Outcome.Done] when all tables are visible and durable
  /// @param failed receives the error in the files; the store is unchanged
  public record Request(
      FileSystem from,
      List<String> paths,
      long transaction,
      Consumer<Outcome> done,
      Consumer<Throwable> failed) {}

  /// The store that adds the tables.
  interface Host {
    /// Whether a group of commits is being synced.
    boolean isSyncing();

    /// The number of the next commit.
    long nextCommit();

    /// The commit with the tables is complete.
    void ingested();

    /// The ingestion has ended, with or without success.
    void ended();
  }

  private final Env env;
  private final IngestingEngine engine;
  private final Request request;
  private final StoreLocks locks;
  private final Host host;
  private final Intake intake;
  private final ArrayDeque<KeyRange> unlocked = new ArrayDeque<>();

  /// Whether commits wait, because the tables are about to become visible.
  private boolean pausing;

  /// Whether the job must end after its current step.
  private boolean canceled;

  private record Step(boolean finished, @Nullable Throwable refused) {}

  /// Throws a [ConcordException] if the engine does not support ingestion.
  IngestionJob(Env env, Engine engine, StoreLocks locks, Request request, Host host) {
    if (!(engine instanceof IngestingEngine ingesting)) {
      throw new ConcordException(
          ErrorCode.BAD_TABLE, "this engine cannot ingest tables: use the engine lsm");
    }
    this.env = env;
    this.engine = ingesting;
    this.locks = locks;
    this.request = request;
    this.host = host;
    intake = ingesting.intake(request.from(), request.paths());
  }

  void begin() {
    env.workers().run(Lane.BACKGROUND, this::step, env.loop(), this::stepDone);
  }

  /// Whether commits have to wait.
  boolean isPausing() {
    return pausing;
  }

  /// The store is about to close. An ingestion in step 3 still completes.
  void cancel() {
    canceled = true;
  }

  private Step step() {
    try {
      return new Step(intake.step(), null);
    } catch (ConcordException | CorruptionError | FileException refused) {
      return new Step(false, refused);
    }
  }

  private void stepDone(Step step) {
    if (step.refused != null) {
      fail(step.refused);
    } else if (canceled) {
      fail(new ConcordException(ErrorCode.CANCELED, "the store was closed before the end"));
    } else if (step.finished) {
      unlocked.addAll(intake.ranges());
      lock();
    } else {
      begin();
    }
  }

  private void fail(Throwable reason) {
    end();
    request.failed().accept(reason);
  }

  private void end() {
    intake.abandon();
    locks.end(request.transaction());
    host.ended();
  }

  private void lock() {
    var range = unlocked.poll();
    if (range == null) {
      pausing = true;
      commitTables();
      return;
    }
    locks.lock(
        new LockRequest(
            request.transaction(),
            LockScope.range(LockMode.EXCLUSIVE, range),
            ValidationSet.NONE,
            outcome -> {
              if (outcome instanceof Outcome.Done) {
                // In a new task: the lock table is still processing the grant.
                env.loop().post(this::lock);
              } else {
                end();
                request.done().accept(outcome);
              }
            }));
  }

  private void commitTables() {
    if (host.isSyncing()) {
      var _ = env.loop().after(RETRY_DELAY, this::commitTables);
      return;
    }
    var lost = locks.startCommit(request.transaction(), new WriteBatch());
    if (lost != null) {
      end();
      request.done().accept(lost);
      return;
    }
    long number = host.nextCommit();
    engine.take(
        intake,
        number,
        () -> {
          env.reached("embedded/ingested");
          host.ingested();
          locks.end(request.transaction());
          host.ended();
          request.done().accept(new Outcome.Done(number));
        });
  }
}
