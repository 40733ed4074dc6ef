package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Appends to a new file in large writes. Used by one thread at a time.
final class FileAppender {
  /// The size of the write buffer.
  private static final int WRITE_BYTES = 256 << 10;

  private static final int MAX_HELD_BYTES = 8 * WRITE_BYTES;

  private final StoredFile file;
  private final List<ByteBuffer> pending = new ArrayList<>();
  private long pendingBytes;

  /// The memory of the pending buffers. That of a compressed block has its original size.
  private long heldBytes;

  private long position;

  FileAppender(StoredFile file) {
    this.file = file;
  }

  /// The size of the file, including buffered bytes.
  long position() {
    return position;
  }

  /// Keeps `bytes` until they are written. The caller must not change them.
  void append(ByteBuffer bytes) {
    pending.add(bytes);
    pendingBytes += bytes.remaining();
    position += bytes.remaining();
    heldBytes += bytes.capacity();
    if (pendingBytes >= WRITE_BYTES || heldBytes >= MAX_HELD_BYTES) {
      write();
    }
  }

  /// Writes the rest, makes the file durable, but not its name in the directory, and closes it.
  void finish() {
    write();
    file.sync();
    file.close();
  }

  /// Closes the file without its buffered bytes.
  void close() {
    file.close();
  }

  private void write() {
    file.write(position - pendingBytes, pending.toArray(ByteBuffer[]::new));
    pending.clear();
    pendingBytes = 0;
    heldBytes = 0;
  }
}
