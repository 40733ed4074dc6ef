package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.embedded.files.CodecFile;
import io.concordkv.embedded.files.DirectoryLock;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.store.OfflineStore;
import io.concordkv.storage.engine.Findings;
import io.concordkv.storage.engine.WriteBatch;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// The result of reading every byte of a store that is not open, or of an engine alone. It checks
/// the log and all files of the engine: their checksums, and whether they fit together. It changes
/// nothing.
///
/// @param engine the name of the engine
/// @param mark the last commit in the engine; -1 if damage hides it
/// @param commits the number of later commits in the log
/// @param findings the damage
public record Verification(String engine, long mark, long commits, Findings findings) {
  /// Verifies the store in `directory`. Throws a `FileException` with the kind `LOCKED` if it is
  /// open.
  ///
  /// @param engine the name of the engine, if the file STORE is missing or damaged
  /// @param progress receives the bytes read so far
  public static Verification of(Path directory, @Nullable String engine, LongConsumer progress) {
    requireNonNull(progress, "progress");
    var files = DirectoryLock.filesOf(directory);
    try (var _ = DirectoryLock.forReading(directory)) {
      return of(files, engine, new Findings(progress));
    }
  }

  static Verification of(FileSystem files, @Nullable String engine, Findings findings) {
    var found = OfflineStore.find(files, engine, findings);
    if (found.hasLog() && !files.exists(StoreIdentity.NAME)) {
      findings.damaged(
          files.describe(StoreIdentity.NAME)
              + " is missing: restore that file, or build a new store with concord engine repair");
    }
    long mark = found.checkEngine(findings);
    var log = new Log(mark, findings);
    found.readLog(findings, log);
    found.reportMissing(log.last, findings);
    try {
      CodecFile.verify(new FileSystemDirectory(files, ""));
    } catch (CorruptionError damage) {
      findings.damaged(damage);
    }
    return new Verification(found.engine().name(), mark, log.commits, findings);
  }

  /// Whether there is no damage.
  public boolean isWhole() {
    return findings.damageCount() == 0;
  }

  private static final class Log implements OfflineStore.LogVisitor {
    private final Findings findings;

    /// The highest commit so far, in the engine or in the log.
    private long last;

    /// The number of commits that only the log has.
    private long commits;

    Log(long mark, Findings findings) {
      this.findings = findings;
      last = mark;
    }

    @Override
    public void commit(WriteBatch batch) {
      long number = batch.mark();
      if (last >= 0 && number > last + 1) {
        findings.damaged(
            "the log continues with commit %d, but the commits after %d are missing"
                .formatted(number, last));
      }
      commits += number > last ? 1 : 0;
      last = Math.max(last, number);
    }

    @Override
    public void damaged(CorruptionError damage) {
      findings.damaged(damage);
    }
  }
}
