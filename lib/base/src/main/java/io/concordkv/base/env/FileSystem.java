package io.concordkv.base.env;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The file operations that a store needs. They block, so call them while a node opens or on a
/// worker. Paths are relative to the node's directory and separated by `/`.
///
/// Every failure is a [FileException]. Written data survives a power failure only after
/// [StoredFile#sync()]. A created, renamed or deleted name survives it only after
/// [#syncDirectory(String)].
public interface FileSystem {
  /// The mode in which a file is opened.
  enum Mode {
    /// Read only. The file must exist.
    READ,
    /// Read and write. The file is created if it does not exist.
    WRITE,
    /// Read and write. The file must not exist.
    CREATE
  }

  /// Opens a file, which the caller must close.
  ///
  /// @throws FileException with `NOT_FOUND` or `EXISTS` if the requirement of `mode` is not met
  StoredFile open(String path, Mode mode);

  /// Whether a file or directory has this path.
  boolean exists(String path);

  /// A text that identifies the file with the name `path` while that file is open, such as its
  /// inode; null if the name does not exist. The default is equal for all files.
  default @Nullable String identity(String path) {
    return exists(path) ? "" : null;
  }

  /// The size of the file `path` in bytes, without opening it.
  long size(String path);

  /// Creates the directory `path` and its missing parents, durably. Does nothing if it exists.
  void createDirectories(String path);

  /// The names (not paths) in `directory`, sorted.
  List<String> list(String directory);

  /// Renames `from` to `to` atomically and replaces `to`.
  void rename(String from, String to);

  /// Whether new files are encrypted.
  default boolean encrypts() {
    return false;
  }

  /// Renames `from` to `to`, durably, for a caller that will overwrite all content. Until then the
  /// old content may be readable or not. The size stays the same.
  default void recycle(String from, String to) {
    rename(from, to);
    int slash = to.lastIndexOf('/');
    syncDirectory(slash < 0 ? "" : to.substring(0, slash));
  }

  /// Creates a second name, `to`, for the file `from`. `to` must not exist. If the file system
  /// refuses the link, the file is copied and synced, so use it only for files that never change.
  void link(String from, String to);

  /// Removes a file or an empty directory. The removal is durable after [#syncDirectory(String)] on
  /// its parent.
  void delete(String path);

  /// Makes all earlier creations, renames and deletions in `directory` durable. It does not sync
  /// file contents.
  void syncDirectory(String directory);

  /// Locks the file `path` until the result is closed or the process ends. Creates the file if it
  /// is missing. Fails with [FileException.Kind#LOCKED] if this process or another one has locked
  /// it.
  AutoCloseable lock(String path);

  /// Takes a shared [lock][#lock(String)] on a file, which several readers can hold at the same
  /// time. The file must exist and need not be writable.
  default AutoCloseable lockForReading(String path) {
    return lock(path);
  }

  /// The number of bytes that can still be written; more than any disk has if the file system tells
  /// no size. It is 0 if the disk is known to lack inodes.
  long usableSpace();

  /// The location of `path` for messages, for example its absolute path.
  String describe(String path);
}
