package io.concordkv.backup.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Objects as files. A file gets its name only after its content is synced.
public final class DirectoryStore implements ObjectStore {
  private final FileSystem files;

  /// @param files a directory, which the first `put` creates
  public DirectoryStore(FileSystem files) {
    this.files = files;
  }

  @Override
  public void put(String name, Bytes content) {
    var partial = name + ".partial";
    var _ =
        write(
            partial,
            content,
            () -> {
              files.rename(partial, name);
              return true;
            });
  }

  /// Creates the object exclusively, by a hard link. File systems have no conditional rename, so an
  /// existing object is compared after the sync, just before the rename.
  @Override
  public boolean replace(String name, @Nullable Bytes expected, Bytes content) {
    // Competing writers must not share a file.
    var digest = HexFormat.of().formatHex(BlockSeal.digest(content).toArray(), 0, 8);
    var partial = name + "." + digest + ".partial";
    return write(
        partial,
        content,
        () -> {
          if (expected != null && expected.equals(get(name, 0, expected.length() + 1))) {
            files.rename(partial, name);
            return true;
          }
          boolean created = expected == null && link(partial, name);
          files.delete(partial);
          return created;
        });
  }

  private boolean link(String from, String to) {
    try {
      files.link(from, to);
      return true;
    } catch (FileException failed) {
      if (failed.kind() != FileException.Kind.EXISTS) {
        throw failed;
      }
      return false;
    }
  }

  /// @param publish gives the synced file its name, or deletes it and returns false
  private boolean write(String partial, Bytes content, BooleanSupplier publish) {
    try {
      files.createDirectories(folderOf(partial));
      try (var file = files.open(partial, FileSystem.Mode.WRITE)) {
        file.truncate(0);
        file.write(0, content.toByteBuffer());
        file.sync();
      }
      boolean published = publish.getAsBoolean();
      files.syncDirectory(folderOf(partial));
      return published;
    } catch (FileException failed) {
      try {
        files.delete(partial);
      } catch (FileException _) {
        // The first failure is the cause, and pruning deletes the file later.
      }
      throw failure(failed);
    }
  }

  @Override
  public @Nullable Bytes get(String name, long offset, int length) {
    try (var file = files.open(name, FileSystem.Mode.READ)) {
      var content = new byte[Math.clamp(file.size() - offset, 0, length)];
      return Bytes.wrap(content, 0, file.read(offset, ByteBuffer.wrap(content)));
    } catch (FileException failed) {
      requireNotFound(failed);
      return null;
    }
  }

  @Override
  public List<String> list(String folder) {
    try {
      return files.list(folder).stream().map(name -> folder + "/" + name).toList();
    } catch (FileException failed) {
      requireNotFound(failed);
      return List.of();
    }
  }

  @Override
  public void delete(String name) {
    try {
      files.delete(name);
      files.syncDirectory(folderOf(name));
    } catch (FileException failed) {
      requireNotFound(failed);
    }
  }

  @Override
  public String location() {
    return files.describe("");
  }

  private static String folderOf(String name) {
    return name.substring(0, Math.max(0, name.lastIndexOf('/')));
  }

  private void requireNotFound(FileException failed) {
    if (failed.kind() != FileException.Kind.NOT_FOUND) {
      throw failure(failed);
    }
  }

  private BackupException failure(FileException failed) {
    return new BackupException(
        BackupException.Kind.TARGET,
        failed.kind() == FileException.Kind.NO_SPACE
            ? "the target %s is full. Its earlier backups are intact. Free space, for example with `concord backup prune`"
                .formatted(location())
            : "the target %s cannot be used: %s. Check that it is a mounted directory, and its permissions"
                .formatted(location(), failed.getMessage()));
  }
}
