package io.concordkv.embedded.log;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.files.ChecksummedFile;
import io.concordkv.embedded.files.FileSystemDirectory;
import java.util.List;

/// A directory to which a store copies its log before it trims it. It belongs to one store, since
/// commits of other stores have the same numbers. The format is docs/formats/backup.md.
///
/// @param store the id of the store
public record LogArchive(FileSystemDirectory directory, long store) {
  private static final String IDENTITY = "ARCHIVE";
  private static final ChecksummedFile FILE =
      new ChecksummedFile(0x434B4152, 1, "archive of a log");
  private static final int MAX_BYTES = 64;

  /// The file with the [CommitHistory] of the segments.
  static final String HISTORY = "ARCHIVE.history";

  /// The name of a segment while it is written.
  public static final String UNFINISHED = "archiving" + FileSystemDirectory.UNFINISHED;

  /// Opens the archive of a store, or creates it. Throws a [ConcordException] if it belongs to
  /// another store. Blocks.
  public static LogArchive open(FileSystemDirectory directory, long store) {
    directory.create();
    if (!exists(directory)) {
      if (!ArchivedSegment.list(directory).isEmpty()) {
        throw new CorruptionError(
            "the archive in "
                + directory.describe()
                + " has log segments, but the file "
                + IDENTITY
                + " with the id of their store is missing: restore that file, or archive to another"
                + " directory");
      }
      FILE.write(directory, IDENTITY, FILE.begin().u64(store));
    }
    var archive = of(directory);
    if (archive.store != store) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "the archive in "
              + directory.describe()
              + " belongs to another store, or to this one before a restore: archive to another"
              + " directory");
    }
    // The last segment may not have its name durably, and the log is trimmed up to it.
    directory.sync();
    return archive;
  }

  /// Whether `directory` contains an archive, of any store.
  static boolean exists(FileSystemDirectory directory) {
    return directory.contains(IDENTITY);
  }

  /// The existing archive in `directory`.
  public static LogArchive of(FileSystemDirectory directory) {
    if (!exists(directory)) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING, "there is no log archive in " + directory.describe());
    }
    var reader = FILE.read(directory, IDENTITY, MAX_BYTES);
    long store = reader.u64();
    reader.end();
    return new LogArchive(directory, store);
  }

  /// The segments, oldest first.
  public List<ArchivedSegment> segments() {
    return ArchivedSegment.list(directory);
  }

  /// The history of the archived commits, also of the pruned ones. It is written before each
  /// segment, so it covers the segments of an earlier listing.
  public CommitHistory history() {
    return CommitHistory.read(directory, HISTORY, store);
  }

  /// The error for a store that lacks commits of this archive.
  public ConcordException forked() {
    return new ConcordException(
        ErrorCode.BAD_SETTING,
        "the archive in %s has commits of another copy of this store, so this directory was reverted or cloned. To get those commits, restore a backup with that archive. To continue without them, archive to another directory and make a full backup"
            .formatted(directory.describe()));
  }

  /// The last commit in the archive; 0 if there is none.
  public long lastCommit() {
    return segments().stream().mapToLong(ArchivedSegment::lastCommit).max().orElse(0);
  }

  /// Removes the segments without a commit after `commit`, oldest first. Returns their number.
  public int prune(long commit) {
    int removed = 0;
    for (var segment : segments()) {
      if (segment.lastCommit() > commit) {
        break;
      }
      directory.deleteFile(segment.name());
      directory.sync();
      removed++;
    }
    return removed;
  }
}
