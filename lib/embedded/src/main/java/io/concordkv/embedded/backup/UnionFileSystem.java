package io.concordkv.embedded.backup;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import io.concordkv.embedded.files.FileSystemDirectory;
import java.util.List;
import java.util.SortedMap;

/// Files from several directories as if they were in one, read-only. The path of that directory is
/// ignored.
///
/// @param directories the directory of each file, by its name
record UnionFileSystem(SortedMap<String, FileSystemDirectory> directories) implements FileSystem {
  private static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  private FileSystemDirectory directoryOf(String path) {
    var directory = directories.get(name(path));
    if (directory == null) {
      throw new FileException(FileException.Kind.NOT_FOUND, "open", path, null);
    }
    return directory;
  }

  @Override
  public StoredFile open(String path, Mode mode) {
    if (mode != Mode.READ) {
      throw readOnly("write", path);
    }
    var directory = directoryOf(path);
    return directory.files().open(directory.pathOf(name(path)), mode);
  }

  @Override
  public boolean exists(String path) {
    return directories.containsKey(name(path));
  }

  @Override
  public long size(String path) {
    return directoryOf(path).size(name(path));
  }

  @Override
  public List<String> list(String directory) {
    return List.copyOf(directories.keySet());
  }

  @Override
  public String describe(String path) {
    var directory = directoryOf(path);
    return directory.files().describe(directory.pathOf(name(path)));
  }

  @Override
  public void createDirectories(String path) {
    throw readOnly("create directory", path);
  }

  @Override
  public void rename(String from, String to) {
    throw readOnly("rename", from);
  }

  @Override
  public void link(String from, String to) {
    throw readOnly("link", from);
  }

  @Override
  public void delete(String path) {
    throw readOnly("delete", path);
  }

  @Override
  public void syncDirectory(String directory) {
    throw readOnly("sync directory", directory);
  }

  @Override
  public AutoCloseable lock(String path) {
    throw readOnly("lock", path);
  }

  @Override
  public long usableSpace() {
    return 0;
  }

  private static FileException readOnly(String operation, String path) {
    return new FileException(
        FileException.Kind.FAILED, operation, path + ", which is read-only", null);
  }
}
