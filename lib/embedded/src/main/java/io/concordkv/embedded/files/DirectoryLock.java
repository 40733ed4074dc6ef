package io.concordkv.embedded.files;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.real.RealEnv;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The lock on the directory of an open store.
public final class DirectoryLock implements AutoCloseable {
  public static final String NAME = "LOCK";

  private final AutoCloseable lock;

  private DirectoryLock(AutoCloseable lock) {
    this.lock = lock;
  }

  /// The files of an existing directory.
  public static FileSystem filesOf(Path directory) {
    requireNonNull(directory, "directory");
    if (!Files.isDirectory(directory)) {
      throw new FileException(
          FileException.Kind.NOT_FOUND, "look into", directory.toString(), null);
    }
    return RealEnv.filesUnder(directory);
  }

  /// Locks the store for reading; write permission is not needed. Does nothing if the directory
  /// never had an open store.
  public static DirectoryLock forReading(Path directory) {
    var files = filesOf(directory);
    if (!files.exists(NAME)) {
      return new DirectoryLock(() -> {});
    }
    try {
      return new DirectoryLock(files.lockForReading(NAME));
    } catch (FileException refused) {
      throw refused.kind() == FileException.Kind.LOCKED ? inUse(directory.toString()) : refused;
    }
  }

  /// Throws a [FileException] unless `directory` has a store that this process may read.
  public static void requireStore(Path directory) {
    var files = filesOf(directory);
    // Without permission to list it, every file would seem to be missing.
    var _ = files.list("");
    if (!files.exists(StoreIdentity.NAME)) {
      throw new FileException(
          FileException.Kind.NOT_FOUND, "find a store in", directory.toString(), null);
    }
  }

  /// Creates the empty lock file in `directory` if it is missing, so that [#forReading] keeps
  /// writers out. Does nothing if the directory is read-only for this process.
  public static void prepare(Path directory) {
    var lock = directory.resolve(NAME);
    try {
      Files.createFile(lock);
    } catch (IOException failed) {
      if (!Files.exists(lock) && Files.isWritable(directory)) {
        throw new FileException(FileException.Kind.FAILED, "create", lock.toString(), failed);
      }
    }
  }

  /// Locks the directory. Throws a [FileException] with [FileException.Kind#LOCKED] if another
  /// store has it open.
  public static DirectoryLock acquire(FileSystem files) {
    try {
      return new DirectoryLock(files.lock(NAME));
    } catch (FileException refused) {
      throw refused.kind() == FileException.Kind.LOCKED ? inUse(files.describe("")) : refused;
    }
  }

  /// Locks a directory while a store is created in it. Closing the lock also deletes its file.
  public static DirectoryLock forNewStore(FileSystem files) {
    var made = acquire(files);
    return new DirectoryLock(() -> {
      try (made) {
        files.delete(NAME);
      }
    });
  }

  private static FileException inUse(String directory) {
    return new FileException(FileException.Kind.LOCKED, "use the store in", directory, null);
  }

  @Override
  public void close() {
    try {
      lock.close();
    } catch (Exception failed) {
      throw new FileException(FileException.Kind.FAILED, "unlock", NAME, failed);
    }
  }
}
