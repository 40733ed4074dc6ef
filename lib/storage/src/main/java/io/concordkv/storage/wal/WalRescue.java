package io.concordkv.storage.wal;

import io.concordkv.base.env.FileSystem;
import java.util.Optional;
import java.util.function.Consumer;

/// Reads all complete groups of a closed log, before and behind damaged parts. Read-only.
public final class WalRescue {
  private WalRescue() {}

  /// The first position of the log in `directory`; empty if it has no segment. A log has one from
  /// its first opening on. Blocks.
  public static Optional<Long> start(FileSystem files, String directory) {
    return files.exists(directory)
        ? WalRecovery.firsts(files, directory).stream().findFirst()
        : Optional.empty();
  }

  /// Passes the records of the log in `directory` to `records`, and each unreadable part to
  /// `damages`, all in log order. A missing log is empty. Blocks.
  ///
  /// Segments that do not follow each other are a [io.concordkv.base.CorruptionError]; the reader
  /// stops there.
  public static WalTail read(
      FileSystem files,
      String directory,
      Consumer<WalRecord> records,
      Consumer<WalDamage> damages) {
    if (!files.exists(directory)) {
      return WalTail.CLEAN;
    }
    return WalRecovery.look(files, directory, (record, _) -> records.accept(record), damages);
  }
}
