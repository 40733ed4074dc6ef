package io.concordkv.storage.engine.lsm.manifest;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Applies manifest edits one after the other: decided on the loop, made durable by a worker, then
/// effective on the loop.
public final class ManifestUpdates {
  /// An edit in progress. A worker or the loop writes it, whichever is first.
  private static final class Commit {
    final Supplier<@Nullable ManifestEdit> prepare;
    final Runnable effect;
    private final ReentrantLock lock = new ReentrantLock();

    /// The edit, or null until it is prepared.
    private @Nullable ManifestEdit edit;

    /// Whether the edit is synced in the manifest.
    private boolean durable;

    Commit(Supplier<@Nullable ManifestEdit> prepare, Runnable effect) {
      this.prepare = prepare;
      this.effect = effect;
    }

    boolean decide() {
      edit = prepare.get();
      return edit != null;
    }

    Commit write(Manifest manifest) {
      lock.lock();
      try {
        if (!durable) {
          manifest.append(Objects.requireNonNull(edit));
          durable = true;
        }
        return this;
      } finally {
        lock.unlock();
      }
    }
  }

  private final Env env;
  private final Manifest manifest;
  private final ArrayDeque<Commit> waiting = new ArrayDeque<>();

  /// The edit that a worker is making durable, or null.
  private @Nullable Commit running;

  private boolean closed;

  public ManifestUpdates(Env env, Manifest manifest) {
    this.env = env;
    this.manifest = manifest;
  }

  /// Queues an edit.
  ///
  /// @param prepare creates the edit after all earlier edits; null if it is not needed any more
  /// @param effect runs when the edit is durable
  public void submit(Supplier<@Nullable ManifestEdit> prepare, Runnable effect) {
    waiting.addLast(new Commit(prepare, effect));
    startNext();
  }

  /// Runs `then` after the effects of all queued edits.
  public void afterPending(Runnable then) {
    submit(
        () -> {
          then.run();
          return null;
        },
        () -> {});
  }

  /// Completes all queued edits. Blocks.
  public void drain() {
    while (running != null) {
      home(running.write(manifest));
    }
  }

  public void close() {
    closed = true;
    manifest.close();
  }

  private void startNext() {
    while (running == null && !waiting.isEmpty()) {
      var next = waiting.removeFirst();
      if (next.decide()) {
        running = next;
        env.workers()
            .run(Workers.Lane.BACKGROUND, () -> next.write(manifest), env.loop(), this::home);
      }
    }
  }

  private void home(Commit done) {
    if (!closed && done == running) {
      running = null;
      done.effect.run();
      startNext();
    }
  }
}
