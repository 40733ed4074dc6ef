package io.concordkv.embedded.backup;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.Sha256;
import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.embedded.files.FileSystemDirectory;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;

/// Copies files between directories, possibly on different file systems, and computes their
/// digests. It never makes a hard link, since damage to a file of the store must not affect the
/// backup.
///
/// @param onRead receives the bytes of each read, and may block to limit the rate
record FileCopier(LongConsumer onRead) {
  private static final int BUFFER_BYTES = 256 << 10;

  /// Copies a file and syncs the copy. Blocks.
  BackupManifest.FileEntry copy(FileSystemDirectory from, FileSystemDirectory to, String name) {
    try (var source = from.files().open(from.pathOf(name), Mode.READ);
        var target = to.files().open(to.pathOf(name), Mode.CREATE)) {
      var sha256 = Sha256.start();
      var buffer = ByteBuffer.allocate(BUFFER_BYTES);
      long at = 0;
      for (int read = source.read(at, buffer); read > 0; read = source.read(at, buffer.clear())) {
        sha256.update(buffer.flip());
        target.write(at, buffer.rewind());
        at += read;
        onRead.accept(read);
      }
      target.sync();
      return new BackupManifest.FileEntry(name, at, Bytes.wrap(sha256.digest()), true);
    }
  }

  /// Reads a file for its digest. Blocks.
  BackupManifest.FileEntry digest(FileSystemDirectory from, String name) {
    try (var source = from.files().open(from.pathOf(name), Mode.READ)) {
      var sha256 = Sha256.start();
      var buffer = ByteBuffer.allocate(BUFFER_BYTES);
      long at = 0;
      for (int read = source.read(at, buffer); read > 0; read = source.read(at, buffer.clear())) {
        sha256.update(buffer.flip());
        at += read;
        onRead.accept(read);
      }
      return new BackupManifest.FileEntry(name, at, Bytes.wrap(sha256.digest()), false);
    }
  }

  /// Throws if the file that was read differs from the manifest.
  static void check(
      FileSystemDirectory directory,
      BackupManifest.FileEntry stored,
      BackupManifest.FileEntry read) {
    if (!read.sameContent(stored)) {
      throw new CorruptionError(
          directory.files().describe(directory.pathOf(stored.name())),
          0,
          "it differs from the manifest of the backup. Use another backup");
    }
  }
}
