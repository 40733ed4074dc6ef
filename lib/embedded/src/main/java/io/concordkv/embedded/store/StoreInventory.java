package io.concordkv.embedded.store;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreIdentity.EngineDirectory;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.log.CommitHistory;
import io.concordkv.storage.wal.WalRescue;

/// The evidence, from outside the log and the engine, of what a closed store must contain. Without
/// it, a deleted log would look like that of a checkpoint, and a deleted engine like a new one.
///
/// @param lacksLog whether the store was opened before, and has no segment of a log
/// @param lacksEngine whether the store has neither a log nor an engine. That is the only trace of
///   the loss in a checkpoint of release 1.2, which has no record of its commits
/// @param leastCommit the store had this commit on disk
record StoreInventory(FileSystem files, boolean lacksLog, boolean lacksEngine, long leastCommit) {
  static final String ADVICE =
      "Put the missing files back, restore a backup, or build a new store from the rest with concord engine repair";

  /// Reads the evidence. Blocks.
  ///
  /// @param store the id of the store, or [CommitHistory#ANY_STORE]
  static StoreInventory read(FileSystem files, long store) {
    var history = CommitHistory.read(new FileSystemDirectory(files, ""), CommitHistory.NAME, store);
    // Both files are created after the log. Stores from before release 1.0 have only the reserve.
    boolean wasOpened =
        files.exists(CommitHistory.NAME)
            ? !history.terms().isEmpty()
            : files.exists(DiskSpace.RESERVE);
    var logStart = WalRescue.start(files, StoreLayout.LOG);
    boolean isTrimmed = logStart.orElse(0L) > 0;
    // A new store has the directory of its log before its engine has a file.
    boolean needsFiles = !files.exists(CommitHistory.NAME) && !files.exists(StoreLayout.LOG);
    boolean lacksEngine =
        logStart.isEmpty()
            && files.list("").stream()
                .filter(EngineDirectory::isDirectory)
                .allMatch(engine -> needsFiles && files.list(engine).isEmpty());
    return new StoreInventory(
        files,
        wasOpened && logStart.isEmpty(),
        lacksEngine,
        Math.max(history.leastCommit(), isTrimmed ? 1 : 0));
  }

  /// Throws a [CorruptionError] if the log is gone, or the engine of a store without a log.
  void requireFiles() {
    if (lacksLog) {
      throw new CorruptionError(
          "the write-ahead log in %s is missing, and with it the latest commits of the store. %s"
              .formatted(files.describe(StoreLayout.LOG), ADVICE));
    } else if (lacksEngine) {
      throw new CorruptionError(
          "the directory %s is missing or empty, so the data of the store is gone. Put it back, or restore a backup. If the store never had data, delete it"
              .formatted(files.describe(StoreLayout.ENGINE)));
    }
  }

  /// Throws a [CorruptionError] if the store had commits after `lastCommit`.
  void requireCommits(long lastCommit) {
    if (lastCommit < leastCommit) {
      throw new CorruptionError(
          "the store in %s had commit %d, but its engine and its log end with commit %d: files are missing, or are older copies. %s"
              .formatted(files.describe(""), leastCommit, lastCommit, ADVICE));
    }
  }
}
