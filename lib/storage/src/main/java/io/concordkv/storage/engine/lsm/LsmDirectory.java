package io.concordkv.storage.engine.lsm;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.lsm.block.BlockCache;
import io.concordkv.storage.engine.lsm.level.ObsoleteFiles;
import io.concordkv.storage.engine.lsm.level.TableCaches;
import io.concordkv.storage.engine.lsm.manifest.Manifest;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.engine.lsm.table.TableFileCache;
import java.util.function.Supplier;

/// Opens and deletes the directories of engines, for a process with many of them.
public final class LsmDirectory {
  private LsmDirectory() {}

  /// Does the part of [LsmEngine#openDeterministic] that blocks. Any thread may call it. The result
  /// completes the opening on the loop of `env`. Nothing is written until the engine has its first
  /// table.
  ///
  /// @param caches for this engine alone, or shared with other ones
  public static Supplier<LsmEngine> prepare(
      Env env, String directory, LsmOptions options, TableCaches caches) {
    var found = LsmRecovery.deferred(env, directory, options, caches, true);
    return () -> new LsmEngine(env, options, found);
  }

  /// Opens a [deterministic][LsmEngine#openDeterministic] engine with an
  /// [eager][TableFileCache#eager] cache of files.
  public static LsmEngine open(Env env, String directory, LsmOptions options) {
    var cache = options.cache();
    var caches =
        TableCaches.withOwnSlots(
            new BlockCache(cache.blockBytes()), TableFileCache.eager(cache.openTables()));
    var found = LsmRecovery.of(env, directory, options, caches, true);
    return new LsmEngine(env, options, found);
  }

  /// The durable mark of the engine in `directory`, without opening it; 0 if there is none or its
  /// manifest is damaged. Blocks.
  public static long durableMark(FileSystem files, String directory) {
    try {
      return files.exists(directory)
          ? Manifest.look(files, directory, Manifest.MAIN_TREE).mark()
          : 0;
    } catch (CorruptionError _) {
      // The opening of the engine reports the damage.
      return 0;
    }
  }

  /// Removes all files of an engine in `directory`, damaged or not. After an interruption the rest
  /// cannot pass for valid content.
  public static void discard(FileSystem files, String directory) {
    if (!files.exists(directory)) {
      return;
    }
    ObsoleteFiles.discard(files, directory);
  }
}
