package io.concordkv.embedded;

import io.concordkv.base.env.Env;
import io.concordkv.embedded.access.LoopCalls;
import io.concordkv.embedded.access.SharedViews;
import io.concordkv.embedded.access.StoreRuntime;
import io.concordkv.embedded.backup.BackupLocation;
import io.concordkv.embedded.backup.RestoreJob;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.log.LogArchive;
import io.concordkv.embedded.store.Store;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A store on an [Env] of the caller, for instance a simulator. Its archive and its backups are
/// files of that environment.
///
/// Calls to [#db()] wait in `Scheduler.postAndHelp`, which must return only after the work is done.
/// Methods with a path of the operating system (checkpoints, prepared tables) are not supported.
public final class HostedStore {
  private static final String BACKUPS = "backups";

  private final ConcordDb db;
  private final FileSystemDirectory root;

  private HostedStore(ConcordDb db, FileSystemDirectory root) {
    this.db = db;
    this.root = root;
  }

  /// Opens the store in the directory of `env`, or creates it. No other task of the store may run.
  /// Blocks.
  public static HostedStore open(Env env, Options options) {
    var root = new FileSystemDirectory(env.files(), "");
    var calls = new LoopCalls(false);
    var views = new SharedViews(calls, env.loop(), StoppedException::closed);
    var store = Store.open(env, options.storeConfig(), archive(root, options), views);
    var runtime =
        new StoreRuntime(
            env, Path.of(""), archive(root, options), store, calls, views, () -> {}, () -> {});
    return new HostedStore(new ConcordDb(options, runtime), root);
  }

  private static @Nullable FileSystemDirectory archive(FileSystemDirectory root, Options options) {
    var archive = options.backup().archive();
    return archive == null ? null : root.child(archive.toString());
  }

  /// The open store, whose calls run on the environment's loop.
  public ConcordDb db() {
    return db;
  }

  /// Backs up the store under `name`, among the files of the environment.
  ///
  /// @param base the name of an earlier backup; null for a full one
  public BackupInfo backup(String name, @Nullable String base) {
    return db.backup(new BackupLocation(root.child(BACKUPS), name), base, _ -> {});
  }

  /// Accepts no more calls, and waits until every acknowledged write is durable.
  public void settle() {
    db.settle();
  }

  /// Builds a store in the empty `target` from a backup on `source`, and passes the result to
  /// `done` when it is durable. Blocks.
  ///
  /// @param archive of the log, on `source`; null for none
  public static void restore(
      Env source,
      String backup,
      @Nullable String archive,
      Until until,
      Env target,
      Consumer<Restored> done) {
    var root = new FileSystemDirectory(source.files(), "");
    var log = archive == null ? null : LogArchive.of(root.child(archive));
    new RestoreJob(root.child(BACKUPS), backup, log, Backups.target(until), (_, _) -> {})
        .run(target, restored -> done.accept(Backups.restored(restored)));
  }
}
