package io.concordkv.embedded.log;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.files.ChecksummedFile;
import io.concordkv.embedded.files.FileSystemDirectory;
import org.jspecify.annotations.Nullable;

/// The file in which a store remembers where its log is archived. If the disk of the archive is not
/// mounted, the store must not start a new archive in the empty directory. The format is
/// docs/formats/embedded.md.
public final class ArchiveLocation {
  public static final String NAME = "ARCHIVED";
  private static final ChecksummedFile FILE =
      new ChecksummedFile(0x434B4150, 1, "place of an archive");
  private static final int MAX_BYTES = 64 << 10;

  private ArchiveLocation() {}

  /// Opens the archive in `directory`. Creates it if the store did not use that directory when it
  /// was last open. Blocks.
  ///
  /// @param directory null to stop archiving the log
  public static @Nullable LogArchive open(
      FileSystemDirectory store, @Nullable FileSystemDirectory directory, long id) {
    var before = recordedIn(store);
    if (directory == null) {
      if (before != null) {
        store.deleteFile(NAME);
        store.sync();
      }
      return null;
    }
    var place = directory.describe();
    boolean known = place.equals(before);
    if (known && !LogArchive.exists(directory)) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "the log archive of this store is missing in %s: mount or restore that directory, or archive to another one and make a full backup"
              .formatted(place));
    }
    var archive = LogArchive.open(directory, id);
    if (!known) {
      FILE.write(store, NAME, FILE.begin().text(place));
    }
    return archive;
  }

  /// The directory of the archive when the store was last open; null if the log was not archived.
  public static @Nullable String recordedIn(FileSystemDirectory store) {
    if (!store.contains(NAME)) {
      return null;
    }
    var reader = FILE.read(store, NAME, MAX_BYTES);
    var place = reader.text();
    reader.end();
    return place;
  }
}
