package io.concordkv.embedded.store;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreIdentity.EngineDirectory;
import io.concordkv.embedded.log.CommitRecord;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.EngineProvider;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.Settings;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.budget.ResizableEngine;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/// The engine of a store, with its directory and the number of views in use.
///
/// Owned by the store's loop, except for [#releaseView()], which any thread may call.
public final class OpenEngine {
  public final EngineDirectory directory;
  public final Engine engine;

  /// The environment of the engine.
  final EngineEnv env;

  final EngineMemory memory;
  private final EngineProvider provider;

  /// One reference for the store, and one for each published view that is not closed.
  private final AtomicInteger references = new AtomicInteger(1);

  /// The last commit in the durable checkpoint of an engine in memory.
  private long checkpointCommit;

  /// Whether the replay of the log must not flush, since the disk is full or read-only.
  private boolean skipsFlushes;

  /// Runs when the last reference is released. Set before the store releases its own.
  private Runnable onUnused = () -> {};

  private OpenEngine(
      EngineDirectory directory,
      EngineProvider provider,
      Engine engine,
      EngineEnv env,
      EngineMemory memory) {
    this.memory = memory;
    this.directory = directory;
    this.env = env;
    this.provider = provider;
    this.engine = engine;
    checkpointCommit = engine.mark();
  }

  /// Throws if there is no such engine or a setting is invalid.
  static void check(String engine, Map<String, String> settings) {
    var _ = Settings.parse(engine, Engines.installed().provider(engine).settings(), settings);
  }

  /// Opens the engine, or creates it. Blocks.
  public static OpenEngine open(Env env, EngineDirectory directory, Map<String, String> settings) {
    var engines = Engines.installed();
    var provider = engines.provider(directory.engine());
    env.files().createDirectories(directory.path());
    var engineEnv = new EngineEnv(env);
    var engine = engines.open(engineEnv, directory.engine(), directory.path(), settings);
    return new OpenEngine(
        directory, provider, engine, engineEnv, EngineMemory.limitByDefault(env, engine, settings));
  }

  /// Removes the engine in `directory`, complete or not. Does nothing if there is none. Blocks.
  static void discard(FileSystem files, EngineDirectory directory) {
    discard(files, Engines.installed().provider(directory.engine()), directory.path());
  }

  /// Removes the inactive engine of a store. Blocks.
  static void discardInactive(FileSystem files, StoreIdentity identity) {
    if (identity.inactive() != null) {
      discard(files, identity.inactive());
      new StoreIdentity(identity.id(), identity.current(), null).write(files, "");
    }
  }

  private static void discard(FileSystem files, EngineProvider provider, String directory) {
    if (files.exists(directory)) {
      provider.destroy(files, directory);
      files.delete(directory);
    }
  }

  /// Removes a copy of this engine in `directory`, complete or not. Blocks.
  void discardCopy(FileSystem files, String directory) {
    discard(files, provider, directory);
  }

  /// The replay of the log does not flush: the little free space is for the log.
  void skipFlushes() {
    skipsFlushes = true;
  }

  /// Writes those commits of `group` that the engine lacks. Blocks.
  void replay(CommitRecord.Group group) {
    if (group.lastCommit() > engine.mark()) {
      group.read(this::replay);
    }
  }

  private void replay(WriteBatch batch) {
    if (batch.mark() <= engine.mark()) {
      return;
    }
    if (batch.mark() > engine.mark() + 1) {
      throw new CorruptionError(
          "the log continues with commit "
              + batch.mark()
              + ", but the last commit in the engine is "
              + engine.mark()
              + ". If the commit between them ingested tables, the log lacks it: use a newer copy"
              + " of the store");
    }
    if (ResizableEngine.needsSync(engine) && !skipsFlushes) {
      syncUnlessFull();
    }
    engine.write(batch);
  }

  /// On a full disk, the data stays in memory; the log has it.
  private void syncUnlessFull() {
    try {
      engine.sync();
    } catch (FileException failed) {
      if (failed.kind() != FileException.Kind.NO_SPACE) {
        throw failed;
      }
      skipsFlushes = true;
    }
  }

  /// Whether the engine keeps its pairs in memory only.
  boolean isInMemory() {
    return !provider.durable();
  }

  /// The space needed to flush `bytes` of the log.
  long flushBytes(long bytes) {
    return provider.durable() ? bytes : Math.max(bytes, engine.sizes().memory());
  }

  /// The last commit that survives a crash without the log.
  long durableCommit() {
    return provider.durable() ? engine.durableMark() : checkpointCommit;
  }

  /// Whether [#flush] works in the background and [#durableCommit()] shows its progress.
  boolean flushesInBackground() {
    return provider.durable();
  }

  /// Starts to make every write so far durable. Runs `done` at the end, but only for an engine in
  /// memory.
  void flush(Runnable done) {
    if (provider.durable()) {
      engine.flush();
      return;
    }
    long at = engine.mark();
    engine.checkpoint(
        directory.path(),
        () -> {
          checkpointCommit = at;
          done.run();
        },
        failure -> {
          if (failure.kind() != FileException.Kind.NO_SPACE) {
            throw failure;
          }
          // The next checkpoint may need less space.
          env.diskFull(failure, () -> flush(done));
        });
  }

  /// Makes every write so far durable, then runs `done`. Blocks for an engine on disk.
  public void flushNow(Runnable done) {
    if (provider.durable()) {
      engine.sync();
      done.run();
    } else {
      flush(done);
    }
  }

  /// Makes imported content durable, then runs `done`.
  void flushImported(Runnable done) {
    if (provider.durable()) {
      done.run(); // it came in durably
    } else {
      flush(done);
    }
  }

  /// Counts a published view.
  void retainView() {
    references.incrementAndGet();
  }

  /// A published view was closed.
  void releaseView() {
    if (references.decrementAndGet() == 0) {
      onUnused.run();
    }
  }

  /// The store stops using this engine. Runs `then`, on any thread, when the last view is closed.
  void retire(Runnable then) {
    onUnused = then;
    releaseView();
  }
}
