package io.concordkv.node.join;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.real.EncryptedNames;
import io.concordkv.node.DataDirectoryLock;
import io.concordkv.node.members.MemberIdentity;
import java.util.List;

/// Moves the data of a removed member aside, so that its directory can serve a new member.
///
/// The data directory and the log may be mount points on different disks. So the files move into a
/// subdirectory of each.
///
/// 1. The previous copy is deleted, and the file `removing` is created.
/// 2. The identity moves. From here on, no node opens the data.
/// 3. The other files move, and `removing` is deleted. After a crash, [#resume] repeats this step.
///
/// The methods block, and take the files as they are on disk, without decryption.
public final class RemovedData {
  private static final String MARKER = "removing";
  private static final String COPY = MemberIdentity.REMOVED;
  private static final String LOG = "wal";
  private static final List<String> IDENTITY =
      List.of(MemberIdentity.FILE, MemberIdentity.FILE + EncryptedNames.SUFFIX);

  private RemovedData() {}

  /// Call it only with proof of the removal, and after the node has closed.
  public static void moveAside(FileSystem files) {
    try (var _ = DataDirectoryLock.of(files)) {
      delete(files, COPY);
      delete(files, LOG + "/" + COPY);
      if (files.exists(LOG)) {
        files.syncDirectory(LOG);
      }
      files.open(MARKER, FileSystem.Mode.WRITE).close();
      files.syncDirectory("");
      move(files, "", COPY, IDENTITY.stream().filter(files::exists).toList());
      moveRest(files);
    }
  }

  /// Completes a move that a crash has interrupted, if there is one.
  public static void resume(FileSystem files) {
    if (files.exists(MARKER)) {
      try (var _ = DataDirectoryLock.of(files)) {
        if (IDENTITY.stream().noneMatch(files::exists)) {
          moveRest(files);
        }
      }
    }
  }

  private static void moveRest(FileSystem files) {
    if (files.exists(LOG)) {
      move(files, LOG + "/", LOG + "/" + COPY, data(files, LOG));
    }
    move(files, "", COPY, data(files, ""));
    files.delete(MARKER);
    files.syncDirectory("");
  }

  private static List<String> data(FileSystem files, String directory) {
    return files.list(directory).stream()
        .filter(name -> !name.equals(LOG) && !name.equals(MARKER))
        .filter(name -> !MemberIdentity.isHarmless(name))
        .toList();
  }

  /// @param prefix the directory of `names` with a slash, or empty
  private static void move(FileSystem files, String prefix, String target, List<String> names) {
    files.createDirectories(target);
    for (var name : names) {
      var path = prefix + name;
      if (!isDirectory(files, path)) {
        files.rename(path, target + "/" + name);
      } else if (!unlink(files, path)) {
        move(files, path + "/", target + "/" + name, files.list(path));
        files.delete(path);
      }
    }
    files.syncDirectory(target);
    files.syncDirectory(prefix.replaceFirst("/$", ""));
  }

  private static void delete(FileSystem files, String path) {
    if (!unlink(files, path)) {
      files.list(path).forEach(name -> delete(files, path + "/" + name));
      files.syncDirectory(path);
      files.delete(path);
    }
  }

  /// Deletes a name, and never the target of a link. Returns false for a directory with entries.
  private static boolean unlink(FileSystem files, String path) {
    try {
      files.delete(path);
      return true;
    } catch (FileException e) {
      if (e.kind() != FileException.Kind.EXISTS && e.kind() != FileException.Kind.NOT_FOUND) {
        throw e;
      }
      return e.kind() == FileException.Kind.NOT_FOUND;
    }
  }

  private static boolean isDirectory(FileSystem files, String path) {
    try {
      var _ = files.list(path);
      return true;
    } catch (FileException notADirectory) {
      return false;
    }
  }
}
