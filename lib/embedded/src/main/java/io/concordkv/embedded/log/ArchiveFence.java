package io.concordkv.embedded.log;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileException;
import org.jspecify.annotations.Nullable;

/// Keeps other copies of a store out of its archive. All methods block, and one thread at a time
/// may call them.
///
/// A lock excludes a second open store. The [CommitHistory] of the archive excludes a store that
/// lacks an archived commit. It is checked again before each segment, since a file system may have
/// no locks, and the snapshot of a running machine includes its locks.
final class ArchiveFence implements AutoCloseable {
  private static final String LOCK = "ARCHIVE.lock";

  private final LogArchive archive;
  private final CommitHistory history;

  /// The lock file of the archive, or null while it is not held.
  private @Nullable AutoCloseable lock;

  /// The highest commit that the store may have written to the archive.
  private long claimedCommit;

  private ArchiveFence(LogArchive archive, CommitHistory history, long lastCommit) {
    this.archive = archive;
    this.history = history;
    claimedCommit = lastCommit;
  }

  /// Makes a store the writer of the archive, or throws a [ConcordException].
  ///
  /// @param lastCommit the last commit that the store has
  static ArchiveFence acquire(LogArchive archive, CommitHistory history, long lastCommit) {
    var fence = new ArchiveFence(archive, history, lastCommit);
    boolean acquired = false;
    try {
      fence.lock();
      var _ = fence.check(archive.lastCommit());
      archive.directory().deleteFile(LogArchive.UNFINISHED);
      acquired = true;
      return fence;
    } finally {
      if (!acquired) {
        fence.close();
      }
    }
  }

  private void lock() {
    try {
      lock = archive.directory().files().lock(archive.directory().pathOf(LOCK));
    } catch (FileException failed) {
      // After another failure, the history alone guards the archive.
      if (failed.kind() == FileException.Kind.LOCKED) {
        throw new ConcordException(
            ErrorCode.BAD_SETTING,
            "another open store writes to the archive in %s, and this one is a copy of it: close the other one, or archive to another directory and make a full backup"
                .formatted(archive.directory().describe()));
      }
    }
  }

  /// Throws a [ConcordException] if another copy of the store has written to the archive.
  void check() {
    var _ = check(0);
  }

  private CommitHistory check(long archivedCommit) {
    var archived = archive.history();
    if (Math.max(archivedCommit, archived.lastCommit()) > claimedCommit
        || archived.divergesFrom(history)) {
      throw archive.forked();
    }
    return archived;
  }

  /// [Checks][#check()] that no other copy has written to the archive, and records that the commits
  /// up to `commit` are those of this store. Call it before their segment gets its name.
  void claim(long commit) {
    long recorded = check(0).lastCommit();
    claimedCommit = Math.max(claimedCommit, commit);
    history
        .upTo(Math.max(recorded, commit))
        .write(archive.directory(), LogArchive.HISTORY, archive.store());
  }

  @Override
  public void close() {
    var held = lock;
    lock = null;
    try {
      if (held != null) {
        held.close();
      }
    } catch (Exception _) {
      // The archive may be unreachable. The lock then ends with the process.
    }
  }
}
