package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.bplustree.page.PageFormat;

/// The tree files in a directory, including those that a crash left behind: unfinished or replaced
/// ones.
final class TreeDirectory {
  private TreeDirectory() {}

  /// Deletes unfinished files. Returns a number above those of all files.
  static long remove(FileSystem files, String directory) {
    long next = 1;
    for (var name : files.list(directory)) {
      long published = PageFormat.file(name);
      if (name.endsWith(TreeFile.UNFINISHED)) {
        published =
            PageFormat.file(name.substring(0, name.length() - TreeFile.UNFINISHED.length()));
        files.delete(directory + "/" + name);
      }
      next = Math.max(next, published + 1);
    }
    return next;
  }

  /// The highest number of a finished file; -1 if there is none.
  static long newest(FileSystem files, String directory) {
    long newest = -1;
    for (var name : files.list(directory)) {
      newest = Math.max(newest, PageFormat.file(name));
    }
    return newest;
  }

  /// Deletes all files, the newest finished one last.
  static void discard(FileSystem files, String directory) {
    long newest = newest(files, directory);
    remove(files, directory);
    removeOlder(files, directory, newest);
    files.syncDirectory(directory);
    if (newest >= 0) {
      files.delete(PageFormat.path(directory, newest));
      files.syncDirectory(directory);
    }
  }

  /// Deletes the finished files with numbers below `number`.
  static void removeOlder(FileSystem files, String directory, long number) {
    for (var name : files.list(directory)) {
      long file = PageFormat.file(name);
      if (file >= 0 && file < number) {
        files.delete(directory + "/" + name);
      }
    }
  }
}
