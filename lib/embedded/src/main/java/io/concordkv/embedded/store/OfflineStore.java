package io.concordkv.embedded.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileSystem;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreIdentity.EngineDirectory;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.log.CommitHistory;
import io.concordkv.embedded.log.CommitRecord;
import io.concordkv.storage.engine.EngineProvider;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.Findings;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.wal.WalDamage;
import io.concordkv.storage.wal.WalRecord;
import io.concordkv.storage.wal.WalRescue;
import io.concordkv.storage.wal.WalTail;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The files of a store that is not open, or of an engine alone. They may be damaged, and are only
/// read.
///
/// @param directory of the engine
/// @param hasLog whether this is a store, not an engine alone
/// @param id of the store; [CommitHistory#ANY_STORE] if it is unknown
public record OfflineStore(
    FileSystem files, EngineProvider engine, String directory, boolean hasLog, long id) {
  /// Finds the engine by the file STORE. If that file is missing or damaged, `named` is the engine.
  /// Throws a [ConcordException] if the engine is still ambiguous.
  public static OfflineStore find(FileSystem files, @Nullable String named, Findings findings) {
    if (files.exists(StoreIdentity.NAME)) {
      try {
        var identity = StoreIdentity.read(files, StoreIdentity.NAME);
        var directory = identity.current();
        var engine = provider(directory.engine());
        return new OfflineStore(files, engine, directory.path(), true, identity.id());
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
        ? new OfflineStore(files, provider(named), ".", false, CommitHistory.ANY_STORE)
        : new OfflineStore(
            files, provider(named), directories.getFirst(), true, CommitHistory.ANY_STORE);
  }

  private static EngineProvider provider(String name) {
    return Engines.installed().provider(name);
  }

  /// Checks the files of the engine, and returns its last commit; -1 if damage hides it. A missing
  /// directory counts as an empty engine, whose commits the log must then have.
  public long checkEngine(Findings findings) {
    return readEngine(findings, () -> engine.check(files, directory, findings));
  }

  /// Passes the readable key-value pairs of the engine to `pairs`, and returns its last commit, or
  /// -1 if damage hides it.
  long rescueEngine(Findings findings, BiConsumer<Bytes, Bytes> pairs) {
    return readEngine(findings, () -> engine.rescue(files, directory, findings, pairs));
  }

  private long readEngine(Findings findings, LongSupplier reading) {
    long mark = files.exists(directory) ? reading.getAsLong() : 0;
    if (mark < 0 && findings.damageCount() == 0) {
      findings.damaged(
          "the files in "
              + files.describe(directory)
              + " are empty, or do not name their last commit");
    }
    return mark;
  }

  /// The error for a log that ends with [WalTail#LOST].
  static CorruptionError lostEnd(FileSystem files) {
    return new CorruptionError(
        "the end of the log in %s is damaged, or its file acked is, so acknowledged commits may be missing. %s"
            .formatted(files.describe(StoreLayout.LOG), StoreInventory.ADVICE));
  }

  /// Reports a missing log, and missing commits that no other file shows.
  ///
  /// @param lastCommit the last one in the engine and the log; -1 if damage hides it
  public void reportMissing(long lastCommit, Findings findings) {
    if (hasLog) {
      try {
        var inventory = StoreInventory.read(files, id);
        inventory.requireFiles();
        if (lastCommit >= 0) {
          inventory.requireCommits(lastCommit);
        }
      } catch (CorruptionError missing) {
        findings.damaged(missing);
      }
    }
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
        reader.damaged(lostEnd(files));
      }
    } catch (CorruptionError unreadable) {
      reader.damaged(unreadable);
    }
  }
}
