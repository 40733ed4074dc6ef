package io.concordkv.storage.engine.lsm;

import io.concordkv.base.env.Env;
import io.concordkv.storage.engine.lsm.level.FileIds;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.level.ObsoleteFiles;
import io.concordkv.storage.engine.lsm.level.TableCaches;
import io.concordkv.storage.engine.lsm.level.TableStore;
import io.concordkv.storage.engine.lsm.manifest.Manifest;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.engine.lsm.table.TableExtent;
import java.util.List;

/// The state of an engine in its directory: recovered, or new.
record LsmRecovery(TableStore store, Manifest manifest, Levels levels) {
  /// Opens the manifest and the tables, but writes nothing until the engine has its first table
  /// ([Manifest#openDeferred]).
  static LsmRecovery deferred(
      Env env, String directory, LsmOptions options, TableCaches caches, boolean deterministic) {
    var manifest = Manifest.openDeferred(env.files(), directory);
    return open(env, directory, options, caches, deterministic, manifest);
  }

  /// Opens the manifest, removes obsolete files and opens the tables. Blocks.
  static LsmRecovery of(Env env, String directory, LsmOptions options, boolean deterministic) {
    return of(env, directory, options, TableCaches.of(options.cache()), deterministic);
  }

  static LsmRecovery of(
      Env env, String directory, LsmOptions options, TableCaches caches, boolean deterministic) {
    var files = env.files();
    files.createDirectories(directory);
    var manifest = Manifest.open(files, directory);
    return open(env, directory, options, caches, deterministic, manifest);
  }

  private static LsmRecovery open(
      Env env,
      String directory,
      LsmOptions options,
      TableCaches caches,
      boolean deterministic,
      Manifest manifest) {
    boolean opened = false;
    try {
      var found = of(env, directory, options, caches, deterministic, manifest);
      opened = true;
      return found;
    } finally {
      if (!opened) {
        manifest.close();
      }
    }
  }

  private static LsmRecovery of(
      Env env,
      String directory,
      LsmOptions options,
      TableCaches caches,
      boolean deterministic,
      Manifest manifest) {
    var files = env.files();
    var state = manifest.state(Manifest.MAIN_TREE);
    var placed = state.tables();
    long next =
        files.exists(directory)
            ? ObsoleteFiles.remove(files, directory, placed, manifest.nextFile())
            : manifest.nextFile();
    // Deterministic engines reuse the ids of unfinished files, since they write the same files
    // again.
    var ids = deterministic ? FileIds.deterministic(env, manifest.nextFile()) : FileIds.from(next);
    var store = new TableStore(files, directory, options, caches, ids, manifest::begin);
    store.limitSteps(env);
    var tables = store.open(placed);
    if (placed.stream().anyMatch(each -> each.table().extent() == TableExtent.UNKNOWN)) {
      // Old manifests lack the extent of tables, which had to be read. The edit saves this next
      // time.
      manifest.append(store.edit(true, ids.firstNew(), state.mark(), List.of(), tables));
    }
    return new LsmRecovery(store, manifest, Levels.of(tables));
  }
}
