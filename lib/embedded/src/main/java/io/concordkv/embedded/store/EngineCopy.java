package io.concordkv.embedded.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.Replacement;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import java.time.Duration;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Copies the content of one engine to another, empty one, while commits continue.
///
/// 1. Workers copy a view of the source in steps of 1 MiB.
/// 2. Commits made meanwhile go to a backlog. While it has 64 MiB, or half the limit of the write
///    buffers, new commits wait.
/// 3. The target imports the copy, and then gets the backlog.
///
/// Owned by the store's loop.
public final class EngineCopy {
  private static final int STEP_BYTES = 1 << 20;
  private static final int MAX_BACKLOG_BYTES = 64 << 20;
  private static final Duration RETRY_DELAY = Duration.ofMillis(1);

  /// Receives the progress of the copy, on the loop.
  public interface Progress {
    /// @param copied the number of pairs copied so far
    /// @param pairs about how many pairs there are to copy
    /// @param behind the number of commits that still have to be written to the copy
    void copied(long copied, long pairs, int behind);
  }

  /// Receives the end of the copy: exactly one of the calls.
  interface Listener {
    /// Both engines have the same content until the current task of the loop ends.
    void caughtUp();

    /// The target rejected the data or has no space, one of the engines is damaged, or the copy was
    /// canceled. No work is left.
    void failed(Throwable reason);
  }

  private final Env env;
  private final OpenEngine target;
  private final View view;
  private final long sequence;
  private final long pairs;
  private final Progress progress;
  private final Listener listener;
  private final Cursor cursor;
  private final Replacement replacement;
  private final ArrayDeque<WriteBatch> backlog = new ArrayDeque<>();

  /// The size of the commits that the target has not got yet.
  private long backlogBytes;

  /// The number of key-value pairs copied so far.
  private long copied;

  /// The reason why the copy stops, or null.
  private @Nullable Throwable failure;

  /// Whether the only work in progress is the import by the target.
  private boolean importing;

  /// The result of a step.
  private record Step(long copied, boolean more, @Nullable Throwable refused) {}

  /// Takes ownership of `view`, the content after the commit `sequence`, with about `pairs` pairs.
  EngineCopy(
      Env env,
      OpenEngine target,
      View view,
      long sequence,
      long pairs,
      Progress progress,
      Listener listener) {
    this.env = env;
    this.target = target;
    this.view = view;
    this.sequence = sequence;
    this.pairs = pairs;
    this.progress = progress;
    this.listener = listener;
    cursor = view.scan(KeyRange.ALL, Order.ASCENDING);
    replacement = target.engine.replacement();
  }

  void begin() {
    env.workers().run(Lane.BACKGROUND, this::step, env.loop(), this::stepDone);
  }

  /// Adds a commit of the source to the backlog. The batch is copied, since its caller may change
  /// it after the reply.
  void add(WriteBatch batch) {
    var copy = new WriteBatch().mark(batch.mark());
    for (var change : batch.changes()) {
      switch (change) {
        case WriteBatch.Change.Put(var key, var value) -> copy.put(key, value);
        case WriteBatch.Change.Delete(var key) -> copy.delete(key);
        case WriteBatch.Change.DeleteRange(var range) -> copy.deleteRange(range);
      }
    }
    backlog.add(copy);
    backlogBytes += copy.bytes();
  }

  /// Whether the backlog is full, so that commits have to wait.
  boolean isOverloaded() {
    return backlogBytes
        >= Math.min(
            env.limit("embedded/backlog-bytes", MAX_BACKLOG_BYTES, 20000),
            target.memory.bufferLimit() / 2);
  }

  /// The last commit that the target has durably. The log after it is needed if the store switches
  /// to the target.
  long logNeededFrom() {
    return Math.max(sequence, target.durableCommit());
  }

  void stop(Throwable reason) {
    if (failure == null) {
      failure = reason;
    }
  }

  /// The target met a full disk, so its work never ends.
  void diskFull(FileException noSpace) {
    stop(noSpace);
    if (importing) {
      importing = false;
      listener.failed(noSpace);
    }
  }

  private Step step() {
    long count = 0;
    try {
      for (long bytes = 0;
          bytes < env.limit("embedded/migration-bytes", STEP_BYTES, 2000);
          count++) {
        if (!cursor.next()) {
          replacement.seal();
          return new Step(count, false, null);
        }
        replacement.add(cursor.key(), cursor.value());
        bytes += cursor.key().length() + cursor.value().length();
      }
      return new Step(count, true, null);
    } catch (ConcordException | CorruptionError | FileException refused) {
      return new Step(count, true, refused);
    }
  }

  private void stepDone(Step step) {
    copied += step.copied;
    reportProgress();
    if (failure == null && step.refused != null) {
      failure = step.refused;
    }
    if (failure == null && step.more) {
      begin();
      return;
    }
    cursor.close();
    view.close();
    if (failure != null) {
      replacement.abandon();
      listener.failed(failure);
    } else {
      importing = true;
      target.engine.replaceWith(replacement, sequence, () -> target.flushImported(this::imported));
    }
  }

  private void imported() {
    if (importing) {
      importing = false;
      catchUp();
    }
  }

  private void catchUp() {
    var damage = target.engine.standsStill() ? target.engine.damage() : null;
    if (damage != null) {
      stop(damage);
    }
    try {
      for (long bytes = 0; failure == null && !backlog.isEmpty(); ) {
        if (bytes >= env.limit("embedded/migration-bytes", STEP_BYTES, 2000)
            || target.engine.stalled()) {
          reportProgress();
          var _ = env.loop().after(RETRY_DELAY, this::catchUp);
          return;
        }
        var batch = backlog.remove();
        backlogBytes -= batch.bytes();
        bytes += batch.bytes();
        target.engine.write(batch);
      }
    } catch (ConcordException refused) {
      failure = refused;
    }
    reportProgress();
    if (failure != null) {
      listener.failed(failure);
    } else {
      listener.caughtUp();
    }
  }

  private void reportProgress() {
    progress.copied(copied, Math.max(pairs, copied), backlog.size());
  }
}
