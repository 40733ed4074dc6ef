package io.concordkv.embedded.backup;

import io.concordkv.embedded.files.ChecksummedFile;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.log.CommitHistory;

/// The file of a backup that decides which log may continue it. The format is
/// docs/formats/backup.md.
///
/// @param history that of the commits in the backup
/// @param migrations how many engines the store had used before
record BackupOrigin(CommitHistory history, int migrations) {
  static final String NAME = "ORIGIN";

  private static final ChecksummedFile FILE =
      new ChecksummedFile(0x434B4F52, 1, "origin of a backup");

  /// The origin of a backup that was stored without this file.
  private static final BackupOrigin UNKNOWN = new BackupOrigin(CommitHistory.UNKNOWN, -1);

  static BackupOrigin of(FileSystemDirectory parent, BackupManifest.Named backup) {
    var directory = parent.child(backup.name());
    if (!directory.contains(NAME)) {
      return UNKNOWN;
    }
    var in = FILE.read(directory, NAME, CommitHistory.MAX_BYTES);
    long id = in.u64();
    var origin = new BackupOrigin(CommitHistory.read(in), in.u32());
    in.end();
    return id == backup.manifest().id() ? origin : UNKNOWN;
  }

  /// @param id that of the manifest
  void write(FileSystemDirectory backup, long id) {
    FILE.write(backup, NAME, history.write(FILE.begin().u64(id)).u32(migrations));
  }
}
