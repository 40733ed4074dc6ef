package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.store.OptionRange;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// How the log of a store is archived, and how backups are made. The constructor throws a
/// [ConcordException] with [ErrorCode#BAD_SETTING] and the valid range for a value out of range.
///
/// @param segmentAge a log segment is closed when its first record has this age, full or not, so
///   that a store with few writes is still trimmed and archived
/// @param archive a directory for this store alone. Closed log segments are copied to it before
///   they are trimmed. Null: no archive. It is created when the store first opens with this option;
///   if it is missing later, for instance because it is not mounted, opening fails
/// @param archiveLagBytes how many bytes of closed log segments the archive may lack. Beyond this,
///   writes wait while the archive catches up, and fail while it cannot be written
/// @param bytesPerSecond the limit for the reads of a backup
public record BackupOptions(
    Duration segmentAge, @Nullable Path archive, long archiveLagBytes, long bytesPerSecond) {
  private static final Duration MIN_AGE = Duration.ofMillis(10);
  private static final Duration MAX_AGE = Duration.ofDays(365);
  private static final long MIN_LAG = 64 << 10;
  private static final long MIN_RATE = 64 << 10;
  private static final long TIB = 1L << 40;

  public static final BackupOptions DEFAULT =
      new BackupOptions(Duration.ofHours(1), null, 1L << 30, 64 << 20);

  /// Validates the options.
  ///
  /// @throws ConcordException if a value is outside the range that its `with` method states
  public BackupOptions {
    requireNonNull(segmentAge, "segmentAge");
    if (segmentAge.compareTo(MIN_AGE) < 0 || segmentAge.compareTo(MAX_AGE) > 0) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING, "segment-age is 10 ms to 365 days, not " + segmentAge);
    }
    OptionRange.check("archive-lag-bytes", archiveLagBytes, MIN_LAG, TIB);
    OptionRange.check("backup-bytes-per-second", bytesPerSecond, MIN_RATE, TIB);
  }

  /// Returns a copy that closes log segments at this age: 10 ms to 365 days, 1 hour by default.
  public BackupOptions withSegmentAge(Duration age) {
    return new BackupOptions(age, archive, archiveLagBytes, bytesPerSecond);
  }

  /// Returns a copy that archives the log, for point-in-time recovery. The directory must be
  /// outside the store, and used by no other store.
  public BackupOptions withArchive(Path directory) {
    requireNonNull(directory, "directory");
    return new BackupOptions(segmentAge, directory, archiveLagBytes, bytesPerSecond);
  }

  /// Returns a copy that blocks writes when the archive lags by more than `bytes`: 64 KiB to 1 TiB,
  /// 1 GiB by default.
  public BackupOptions withArchiveLag(long bytes) {
    return new BackupOptions(segmentAge, archive, bytes, bytesPerSecond);
  }

  /// Returns a copy that limits the bytes that a backup reads per second: 64 KiB to 1 TiB, 64 MiB
  /// by default.
  public BackupOptions withRate(long bytesOfSecond) {
    return new BackupOptions(segmentAge, archive, archiveLagBytes, bytesOfSecond);
  }

  /// The directory of the archive; null if there is none.
  @Nullable FileSystemDirectory archiveFolder() {
    return archive == null ? null : FileSystemDirectory.of(archive);
  }
}
