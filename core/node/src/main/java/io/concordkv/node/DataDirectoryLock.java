package io.concordkv.node;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;

/// The lock of the process that uses the data directory of a node.
public final class DataDirectoryLock implements AutoCloseable {
  private static final String FILE = "lock";

  private final FileSystem files;
  private final AutoCloseable lock;

  private DataDirectoryLock(FileSystem files, AutoCloseable lock) {
    this.files = files;
    this.lock = lock;
  }

  /// Locks the directory of `files`. Fails with [FileException.Kind#LOCKED] if a process uses it.
  public static DataDirectoryLock of(FileSystem files) {
    return new DataDirectoryLock(files, files.lock(FILE));
  }

  /// Removes the lock file, so that an empty directory stays empty.
  public void discard() {
    files.delete(FILE);
  }

  @Override
  public void close() {
    try {
      lock.close();
    } catch (Exception failed) {
      throw new FileException(FileException.Kind.FAILED, "unlock", files.describe(FILE), failed);
    }
  }
}
