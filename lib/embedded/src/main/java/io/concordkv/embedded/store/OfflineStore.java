package io.concordkv.embedded.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileSystem;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreIdentity.EngineDirectory;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.log.CommitRecord;
import io.concordkv.storage.engine.EngineProvider;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.Findings;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.wal.WalDamage;
import io.concordkv.storage.wal.WalRecord;
import io.concordkv.storage.wal.WalRescue;
import io.concordkv.storage.wal.WalTail;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The files of a store that is not open, or of an engine alone. They may be damaged, and are only
/// read.
///
/// @param directory of the engine
/// @param hasLog whether this is a store, not an engine alone
public record OfflineStore(
    FileSystem files, EngineProvider engine, String directory, boolean hasLog) {
  /// Finds the engine by the file STORE. If that file is missing or damaged, `named` is the engine.
  /// Throws a [ConcordException] if the engine is still ambiguous.
  public static OfflineStore find(FileSystem files, @Nullable String named, Findings findings) {
    if (files.exists(StoreIdentity.NAME)) {
      try {
        var directory = StoreIdentity.read(files, StoreIdentity.NAME).current();
        return new OfflineStore(files, provider(directory.engine()), directory.path(), true);
      } catch (CorruptionError damaged) {
        findings.damaged(damaged);
      }
    }
    if (named == null) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          files.describe("")
              + " has no readable file STORE that names its engine: name the engine");
    }
    var directories = files.list("").stream().filter(EngineDirectory::isDirectory).toList();
    if (directories.size() > 1) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          files.describe("")
              + " contains several engines: "
              + String.join(", ", directories)
              + ". Remove those that remain from a migration");
    }
    return directories.isEmpty()
        ? new OfflineStore(files, provider(named), ".", false)
        : new OfflineStore(files, provider(named), directories.getFirst(), true);
  }

  private static EngineProvider provider(String name) {
    return Engines.installed().provider(name);
  }

  /// Receives the content of the log, in order.
  public interface LogVisitor {
    /// A commit. Its mark is its number.
    void commit(WriteBatch batch);

    /// An unreadable part of the log.
    void damaged(CorruptionError damage);
  }

  /// Reads the log. Missing acknowledged commits at its end count as damage.
  public void readLog(Findings findings, LogVisitor reader) {
    if (!hasLog || !files.exists(StoreLayout.LOG)) {
      return;
    }
    for (var name : files.list(StoreLayout.LOG)) {
      try (var file = files.open(StoreLayout.LOG + "/" + name, FileSystem.Mode.READ)) {
        findings.file(file.size());
      }
    }
    Consumer<WalDamage> damages = damage -> reader.damaged(damage.error());
    Consumer<WalRecord> records =
        record -> CommitRecord.readGroups(record).forEach(group -> group.read(reader::commit));
    try {
      var tail = WalRescue.read(files, StoreLayout.LOG, records, damages);
      if (tail == WalTail.LOST) {
        reader.damaged(
            new CorruptionError(
                "the end of the log in "
                    + files.describe(StoreLayout.LOG)
                    + " is damaged although it was acknowledged"));
      }
    } catch (CorruptionError unreadable) {
      reader.damaged(unreadable);
    }
  }
}
