package io.concordkv.storage.engine.lsm.level;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The current levels. Older ones stay until their last reader releases them; then files that are
/// in no newer levels are deleted. Belongs to the loop, except for [#releaseFromAnyThread].
public final class LiveTables {
  private final Env env;
  private final TableStore store;

  /// The current levels.
  private Levels levels;

  /// The size of the files whose deletion is in progress.
  private long deletingBytes;

  /// The total by which changes have reduced the size of the files.
  private long freedBytes;

  public LiveTables(Env env, TableStore store, Levels levels) {
    this.env = env;
    this.store = store;
    this.levels = levels;
  }

  public Levels levels() {
    return levels;
  }

  /// The size of the replaced tables that a worker has yet to delete.
  public long deletingBytes() {
    return deletingBytes;
  }

  /// The sum of the bytes by which new levels were smaller than the previous ones.
  public long freedBytes() {
    return freedBytes;
  }

  /// Makes `next` the current levels.
  public void use(Levels next) {
    var old = levels;
    freedBytes += Math.max(0, old.fileBytes() - next.fileBytes());
    levels = next;
    release(old);
  }

  public void releaseFromAnyThread(Levels held) {
    if (held.release()) {
      env.loop().post(() -> retire(held));
    }
  }

  public void release(Levels held) {
    if (held.release()) {
      retire(held);
    }
  }

  /// Closes and deletes the tables that only `gone` refers to. The manifest has dropped them. Value
  /// files without other references are deleted as well: a new table refers to an old value file
  /// only while an old table that does so is held.
  private void retire(Levels gone) {
    for (var table : gone.all()) {
      if (table.release()) {
        var values = table.close();
        long bytes = table.info().bytes();
        deletingBytes += bytes;
        discard(
            () -> {
              store.delete(table.info());
              values.forEach(store::deleteValues);
            },
            () -> deletingBytes -= bytes);
      }
    }
  }

  public void discard(Runnable remove) {
    discard(remove, () -> {});
  }

  /// Deletes files in the background unless the store is closed by then, then runs `done`.
  public void discard(Runnable remove, Runnable done) {
    if (!store.isClosed()) {
      background(
          () -> {
            if (!store.isClosed()) {
              remove.run();
            }
            return true;
          },
          _ -> done.run());
    }
  }

  public <T> void background(Supplier<T> work, Consumer<T> then) {
    env.workers().run(Workers.Lane.BACKGROUND, work, env.loop(), then);
  }

  /// Runs the steps of a flush on a worker, once this engine has a slot to flush.
  public <T> void runFlush(Supplier<Optional<T>> step, Consumer<T> then) {
    var slots = store.caches().flushes();
    slots.acquire(() ->
        runSteps(
            step,
            result -> {
              slots.release();
              then.accept(result);
            }));
  }

  public <T> void runSteps(Supplier<Optional<T>> step, Consumer<T> then) {
    env.workers().runSteps(Workers.Lane.BACKGROUND, step, env.loop(), then);
  }
}
