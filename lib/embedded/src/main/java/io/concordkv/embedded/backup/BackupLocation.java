package io.concordkv.embedded.backup;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.files.FileSystemDirectory;
import java.nio.file.Path;

/// The directory of a backup: its parent, where the backups that it is based on lie too, and its
/// name there.
public record BackupLocation(FileSystemDirectory parent, String name) {
  public static BackupLocation of(Path directory) {
    var path =
        requireNonNull(directory, "the directory of a backup or a store")
            .toAbsolutePath()
            .normalize();
    var parent = path.getParent();
    var name = path.getFileName();
    if (parent == null || name == null) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING, directory + " cannot be the directory of a backup or a store");
    }
    return new BackupLocation(FileSystemDirectory.of(parent), name.toString());
  }

  /// The name of the backup `base`, which has to lie beside this one.
  public String sibling(Path base) {
    var other = of(base);
    if (!parent.describe().equals(other.parent.describe())) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "a backup must be in the same directory as its base: " + base + " is in another one");
    }
    return other.name;
  }
}
