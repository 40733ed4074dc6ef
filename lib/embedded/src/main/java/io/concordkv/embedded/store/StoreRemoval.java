package io.concordkv.embedded.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.embedded.files.CodecFile;
import io.concordkv.embedded.files.DirectoryLock;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.log.ArchiveLocation;
import io.concordkv.embedded.log.CommitHistory;

/// Removes the files of a store that is not open, and no others in its directory.
///
/// The file STORE is renamed first. So after an interruption, the rest does not open as a store,
/// and the next removal finishes the work.
public final class StoreRemoval {
  public static final String REMOVED_NAME = "STORE.removed";

  private final FileSystem files;
  private final FileSystemDirectory root;

  private StoreRemoval(FileSystem files) {
    this.files = files;
    root = new FileSystemDirectory(files, "");
  }

  /// Throws if there is no store, complete or partly removed. Blocks.
  public static void check(FileSystem files) {
    if (!files.exists(StoreIdentity.NAME) && !files.exists(REMOVED_NAME)) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "there is no store in " + files.describe("") + ": nothing is removed");
    }
  }

  /// Blocks.
  public static void run(FileSystem files) {
    check(files);
    new StoreRemoval(files).run();
  }

  /// Deletes the lock file, and the directory if nothing else is in it. Blocks.
  public static void deleteIfEmpty(FileSystem files) {
    files.delete(DirectoryLock.NAME);
    try {
      if (files.list("").isEmpty()) {
        files.delete("");
      }
    } catch (FileException used) {
      // Without the lock file, another process can create a store here.
      if (used.kind() != FileException.Kind.EXISTS) {
        throw used;
      }
    }
  }

  private void run() {
    var name = files.exists(StoreIdentity.NAME) ? StoreIdentity.NAME : REMOVED_NAME;
    var store = StoreIdentity.read(files, name);
    if (name.equals(StoreIdentity.NAME)) {
      root.publish(StoreIdentity.NAME, REMOVED_NAME);
    }
    OpenEngine.discard(files, store.current());
    if (store.inactive() != null) {
      OpenEngine.discard(files, store.inactive());
    }
    removeAll(CheckpointJob.DIRECTORY + "/" + StoreLayout.ENGINE);
    removeAll(CheckpointJob.DIRECTORY);
    removeAll(StoreLayout.LOG);
    for (var each :
        new String[] {
          ArchiveLocation.NAME, CommitHistory.NAME, CodecFile.NAME, StoreIdentity.NAME
        }) {
      root.deleteFile(each + FileSystemDirectory.UNFINISHED);
    }
    root.deleteFile(ArchiveLocation.NAME);
    root.deleteFile(CommitHistory.NAME);
    root.deleteFile(CodecFile.NAME);
    root.deleteFile(DiskSpace.RESERVE);
    root.sync();
    root.deleteFile(REMOVED_NAME);
  }

  private void removeAll(String directory) {
    if (files.exists(directory)) {
      new FileSystemDirectory(files, directory).deleteAll();
    }
  }
}
