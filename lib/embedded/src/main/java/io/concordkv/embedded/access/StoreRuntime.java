package io.concordkv.embedded.access;

import io.concordkv.base.cipher.BackgroundEncryption;
import io.concordkv.base.cipher.EncryptedFileSystem;
import io.concordkv.base.env.Env;
import io.concordkv.base.real.RealEnv;
import io.concordkv.embedded.files.DirectoryLock;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.store.ReadOnlyEnv;
import io.concordkv.embedded.store.SharedMemory;
import io.concordkv.embedded.store.Store;
import io.concordkv.embedded.store.StoreConfig;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// An open store with its environment, and the objects through which threads reach it.
///
/// @param directory of the store; empty if the files are simulated
/// @param archive the directory to which the log is archived
/// @param stop ends the loop and the workers of `env`
/// @param unlock closes the remaining files and unlocks the directory, after the store is closed
public record StoreRuntime(
    Env env,
    Path directory,
    @Nullable FileSystemDirectory archive,
    Store store,
    LoopCalls calls,
    SharedViews views,
    Runnable stop,
    Runnable unlock) {
  /// Locks `directory` and opens the store in it, with threads of its own.
  ///
  /// @param failed makes the exception for callers after the store failed
  /// @param closed makes the exception for callers after the store was closed
  public static StoreRuntime open(
      Path directory,
      StoreConfig config,
      @Nullable FileSystemDirectory archive,
      Function<Throwable, RuntimeException> failed,
      Supplier<RuntimeException> closed) {
    return open(directory, config, archive, failed, closed, false);
  }

  /// Opens the store in `directory` with a shared lock, and without any change of its files.
  public static StoreRuntime openReadOnly(
      Path directory,
      StoreConfig config,
      Function<Throwable, RuntimeException> failed,
      Supplier<RuntimeException> closed) {
    DirectoryLock.prepare(directory);
    return open(directory, config, null, failed, closed, true);
  }

  /// Throws if the store is open for reading only.
  public void requireWritable() {
    if (env instanceof ReadOnlyEnv) {
      calls.ensureRunning();
      throw new UnsupportedOperationException(
          "the store in " + directory + " is open read-only: open it with ConcordDb.open");
    }
  }

  private static StoreRuntime open(
      Path directory,
      StoreConfig config,
      @Nullable FileSystemDirectory archive,
      Function<Throwable, RuntimeException> failed,
      Supplier<RuntimeException> closed,
      boolean readOnly) {
    var calls = new LoopCalls();
    var env = RealEnv.open(directory, "concord-db", escaped -> calls.stop(failed.apply(escaped)));
    var views = new SharedViews(calls, env.loop(), closed);
    var used = readOnly ? new ReadOnlyEnv(env) : env;
    DirectoryLock lock = null;
    boolean opened = false;
    try {
      lock = readOnly ? DirectoryLock.forReading(directory) : DirectoryLock.acquire(env.files());
      if (env.files() instanceof EncryptedFileSystem encrypted) {
        encrypted.requireKeys("");
      }
      Store store =
          calls.call(
              env.loop(),
              answer ->
                  LoopCalls.completeWith(
                      answer,
                      () -> Store.open(used, config, archive, views, SharedMemory.OF_PROCESS)));
      if (!readOnly) {
        BackgroundEncryption.start(env, StoreLayout::isStored, _ -> {});
      }
      opened = true;
      Runnable stop =
          readOnly || config.sync().interval() == null
              ? env::close
              : ShutdownFlush.register(env::close, env.loop(), calls, store);
      var held = lock;
      Runnable unlock =
          () -> {
            try (held) {
              env.closeFiles();
            }
          };
      return new StoreRuntime(used, directory, archive, store, calls, views, stop, unlock);
    } finally {
      if (!opened) {
        env.close();
        if (lock != null) {
          lock.close();
        }
        env.closeFiles();
      }
    }
  }
}
