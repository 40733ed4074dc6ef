package io.concordkv.node.members;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.wal.WalRescue;

/// Tells a lost log from that of a first start. A member without its log has forgotten its votes,
/// and all writes that its state lacks.
///
/// The evidence is the empty file `started` or the directory `state`. Both are created after the
/// log. The methods block.
public final class LogEvidence {
  static final String FILE = "started";

  private static final String LOG = "wal";

  private LogEvidence() {}

  /// Throws a [CorruptionError] if the member had a log, and has none. Call it before the log is
  /// opened, which would create a new one.
  public static void requireLog(FileSystem files) {
    if ((files.exists(FILE) || files.exists("state")) && WalRescue.start(files, LOG).isEmpty()) {
      throw new CorruptionError(
          "the log in "
              + files.describe(LOG)
              + " is missing, and with it the latest writes and the votes of this member. Mount or"
              + " put back that directory. Otherwise replace the member, or restore a snapshot");
    }
  }

  /// Records that the log exists. On a full disk, the next start does.
  public static void record(FileSystem files) {
    try {
      if (!files.exists(FILE)) {
        files.open(FILE, FileSystem.Mode.CREATE).close();
        files.syncDirectory("");
      }
    } catch (FileException failed) {
      if (failed.kind() != FileException.Kind.NO_SPACE) {
        throw failed;
      }
    }
  }

  /// Deletes the record of an earlier member in the directory of a new one.
  static void forget(FileSystem files) {
    if (files.exists(FILE)) {
      files.delete(FILE);
      files.syncDirectory("");
    }
  }
}
