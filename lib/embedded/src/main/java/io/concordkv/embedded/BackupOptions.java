package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.store.OptionRange;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The immutable options for the log archive and the backups of a store. Start with [#DEFAULT];
/// each `with` method returns a modified copy. For a value out of range, it throws a
/// [ConcordException] with [ErrorCode#BAD_SETTING] and the valid range.
public final class BackupOptions {
  private static final Duration MIN_AGE = Duration.ofMillis(10);
  private static final Duration MAX_AGE = Duration.ofDays(365);
  private static final long MIN_LAG = 64 << 10;
  private static final long MIN_RATE = 64 << 10;
  private static final long TIB = 1L << 40;

  /// No archive, and backups that read at most 64 MiB per second.
  public static final BackupOptions DEFAULT =
      new BackupOptions(Duration.ofHours(1), null, 1L << 30, 64 << 20);

  private final Duration segmentAge;
  private final @Nullable Path archive;
  private final long archiveLagBytes;
  private final long bytesPerSecond;

  private BackupOptions(
      Duration segmentAge, @Nullable Path archive, long archiveLagBytes, long bytesPerSecond) {
    requireNonNull(segmentAge, "segmentAge");
    if (segmentAge.compareTo(MIN_AGE) < 0 || segmentAge.compareTo(MAX_AGE) > 0) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING, "segment-age is 10 ms to 365 days, not " + segmentAge);
    }
    OptionRange.check("archive-lag-bytes", archiveLagBytes, MIN_LAG, TIB);
    OptionRange.check("backup-bytes-per-second", bytesPerSecond, MIN_RATE, TIB);
    this.segmentAge = segmentAge;
    this.archive = archive;
    this.archiveLagBytes = archiveLagBytes;
    this.bytesPerSecond = bytesPerSecond;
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

  /// The age of its first record at which a log segment is closed, full or not, so that a store
  /// with few writes is still trimmed and archived.
  public Duration segmentAge() {
    return segmentAge;
  }

  /// The directory to which closed log segments are copied before they are trimmed, or null if
  /// there is no archive. It is created when the store first opens with this option. If it is
  /// missing later, for instance because it is not mounted, opening fails.
  public @Nullable Path archive() {
    return archive;
  }

  /// How many bytes of closed log segments the archive may lack. Beyond this, writes wait while the
  /// archive catches up, and fail while it cannot be written.
  public long archiveLagBytes() {
    return archiveLagBytes;
  }

  /// The limit for the reads of a backup.
  public long bytesPerSecond() {
    return bytesPerSecond;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof BackupOptions that && asList().equals(that.asList());
  }

  @Override
  public int hashCode() {
    return asList().hashCode();
  }

  @Override
  public String toString() {
    return "BackupOptions" + asList();
  }

  private List<?> asList() {
    return Arrays.asList(segmentAge, archive, archiveLagBytes, bytesPerSecond);
  }
}
