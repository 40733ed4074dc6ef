package io.concordkv.storage.wal;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import java.util.Optional;

/// An empty file whose name has the position up to which the log was trimmed. It tells a deleted
/// oldest segment from a trimmed one.
///
/// Its name starts like that of a spare file. So releases that trim the log without it delete it at
/// their opening, and it is never outdated. The methods block.
final class StartMarker {
  private static final String PREFIX = WalFormat.SPARE_PREFIX + "-start-";

  private StartMarker() {}

  static boolean isMarker(String name) {
    return name.matches(PREFIX + "\\d{1,18}");
  }

  /// The log must contain everything from this position on; empty if there is no marker.
  static Optional<Long> read(FileSystem files, String directory) {
    return files.list(directory).stream()
        .filter(StartMarker::isMarker)
        .map(name -> Long.valueOf(name.substring(PREFIX.length())))
        .max(Long::compare);
  }

  /// Creates the marker unless there is one. On a full disk, a later opening does.
  static void create(FileSystem files, String directory, long start) {
    try {
      if (read(files, directory).isEmpty()) {
        files.open(path(directory, start), FileSystem.Mode.CREATE).close();
      }
    } catch (FileException failed) {
      if (failed.kind() != FileException.Kind.NO_SPACE) {
        throw failed;
      }
    }
  }

  /// Moves the marker to `start`, durably. Call it before the segments below are removed.
  static void advance(FileSystem files, String directory, long start) {
    read(files, directory)
        .filter(before -> before < start)
        .ifPresent(before -> {
          files.rename(path(directory, before), path(directory, start));
          files.syncDirectory(directory);
        });
  }

  private static String path(String directory, long start) {
    return directory + "/" + PREFIX + start;
  }
}
