package io.concordkv.embedded.files;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.real.RealEnv;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/// A directory in a file system, which may be another one than that of the store.
///
/// @param path relative to the root of `files`; empty for the root
public record FileSystemDirectory(FileSystem files, String path) {
  public static final String UNFINISHED = ".new";

  /// A directory of the operating system. It may be missing.
  public static FileSystemDirectory of(Path directory) {
    return new FileSystemDirectory(RealEnv.filesIn(directory), "");
  }

  /// The path of the file `name` in this directory.
  public String pathOf(String name) {
    return path.isEmpty() ? name : path + "/" + name;
  }

  public FileSystemDirectory child(String name) {
    return new FileSystemDirectory(files, pathOf(name));
  }

  public boolean exists() {
    return files.exists(path);
  }

  public boolean contains(String name) {
    return files.exists(pathOf(name));
  }

  public void create() {
    files.createDirectories(path);
  }

  public void sync() {
    files.syncDirectory(path);
  }

  /// The size of a file in bytes.
  public long size(String name) {
    try (var file = files.open(pathOf(name), FileSystem.Mode.READ)) {
      return file.size();
    }
  }

  /// Renames a complete file from `unfinished` to `name`, durably.
  public void publish(String unfinished, String name) {
    files.rename(pathOf(unfinished), pathOf(name));
    sync();
  }

  /// Moves the complete and durable directory `made` to `target`, durably.
  ///
  /// @param what the purpose, for messages
  public static void move(Path made, Path target, String what) {
    try {
      Files.move(made, target, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException failed) {
      throw new FileException(FileException.Kind.FAILED, what, target.toString(), failed);
    }
    of(target.resolveSibling("")).sync();
    of(made.resolveSibling("")).sync();
  }

  /// Deletes a file if it exists.
  public void deleteFile(String name) {
    try {
      files.delete(pathOf(name));
    } catch (FileException missing) {
      if (missing.kind() != FileException.Kind.NOT_FOUND) {
        throw missing;
      }
    }
  }

  /// Deletes the files in this directory, then the directory. After a crash some files may remain,
  /// but only together with the directory.
  public void deleteAll() {
    for (var name : files.list(path)) {
      files.delete(pathOf(name));
    }
    sync();
    files.delete(path);
  }

  /// The full path, for messages.
  public String describe() {
    return files.describe(path);
  }
}
