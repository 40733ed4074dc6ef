package io.concordkv.embedded;

import java.time.Instant;
import java.util.Optional;

/// The description of a backup.
///
/// @param name of its directory
/// @param engine of the restored store
/// @param from the backup has the commits after this one; its base has the earlier ones
/// @param to all commits up to this one are in the backup or its bases; newer ones may be, too
/// @param time when the backup began
/// @param bytes the size of the backup without its bases
/// @param base the name of the backup that this one is based on, in the same parent directory
public record BackupInfo(
    String name,
    Kind kind,
    String engine,
    long from,
    long to,
    Instant time,
    long bytes,
    Optional<String> base) {
  /// The content of a backup.
  public enum Kind {
    /// All files of an engine.
    FULL,
    /// The files of an engine that the base lacks.
    FILES,
    /// The log since the base.
    LOG
  }
}
