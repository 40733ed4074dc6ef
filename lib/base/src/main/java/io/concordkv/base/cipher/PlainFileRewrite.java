package io.concordkv.base.cipher;

import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;

/// Replaces one plain file by an encrypted copy, in short steps, while its owner may read, rename
/// or delete it. A plain file never changes: opening it for writing encrypts it first.
///
/// 1. The content is copied to a hidden file, which is synced.
/// 2. The copy gets the encrypted name, unless the plain file is gone or was replaced.
/// 3. The directory is synced, and the plain file is deleted.
///
/// After a crash one of the two files is complete. One thread at a time uses an instance.
final class PlainFileRewrite implements AutoCloseable {
  /// The name of the incomplete copy in each directory.
  static final String COPY = "background" + EncryptedFileSystem.UNFINISHED;

  private static final int STEP_BYTES = 1 << 20;

  private final EncryptedFileSystem files;
  private final FileSystem raw;
  private final String path;
  private final String copyPath;
  private final String identity;
  private final StoredFile source;
  private final StoredFile copy;
  private final ByteBuffer buffer = ByteBuffer.allocate(STEP_BYTES);

  /// The number of bytes in the copy so far.
  private long copiedBytes;

  /// Whether the copy is complete.
  private boolean isCopied;

  PlainFileRewrite(EncryptedFileSystem files, String path) {
    this.files = files;
    this.path = path;
    raw = files.raw();
    var directory = EncryptedFileSystem.parent(path);
    copyPath = directory.isEmpty() ? COPY : directory + "/" + COPY;
    identity = String.valueOf(raw.identity(path));
    source = raw.open(path, Mode.READ);
    try {
      copy = files.createCopy(path, copyPath);
    } catch (RuntimeException failed) {
      source.close();
      throw failed;
    }
  }

  /// Does the next step. Returns whether the file needs no more.
  boolean step() {
    if (isCopied) {
      return files.tryExclusively(this::publish);
    }
    int bytes = source.read(copiedBytes, buffer.clear());
    if (bytes > 0) {
      copy.write(copiedBytes, buffer.flip());
      copiedBytes += bytes;
    } else {
      copy.sync();
      copy.close();
      isCopied = true;
    }
    return false;
  }

  private void publish() {
    var sealed = EncryptedFileSystem.sealed(path);
    if (identity.equals(raw.identity(path)) && !raw.exists(sealed)) {
      raw.rename(copyPath, sealed);
      files.moveReaders(path, identity);
    }
  }

  /// Deletes the plain file `path` if it has an encrypted copy. Returns false if the file system is
  /// busy.
  static boolean tryDeleteRemainder(EncryptedFileSystem files, String path) {
    var raw = files.raw();
    var sealed = EncryptedFileSystem.sealed(path);
    // Only a copy whose name is durable can stand for the plain file.
    var durable = raw.identity(sealed);
    raw.syncDirectory(EncryptedFileSystem.parent(path));
    return files.tryExclusively(() -> {
      if (durable != null && durable.equals(raw.identity(sealed)) && raw.exists(path)) {
        raw.delete(path);
      }
    });
  }

  @Override
  public void close() {
    source.close();
    if (!isCopied) {
      copy.close();
    }
    if (raw.exists(copyPath)) {
      raw.delete(copyPath);
    }
  }
}
