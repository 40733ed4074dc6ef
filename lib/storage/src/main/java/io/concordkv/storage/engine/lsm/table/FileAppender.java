package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.StoredFile;
import io.concordkv.storage.engine.lsm.block.BlockCodec;
import io.concordkv.storage.engine.lsm.block.BlockHandle;
import java.nio.ByteBuffer;
import java.util.Arrays;

/// Appends to a new file in large writes. Blocks are encoded directly into one buffer, because a
/// file makes a system call for each buffer. Used by one thread at a time.
final class FileAppender {
  /// Limit of the write buffer. A larger block is written alone.
  private static final int WRITE_BYTES = 256 << 10;

  private final StoredFile file;

  /// The encoded blocks that are not written yet.
  private byte[] buffer = new byte[4096];

  /// The number of used bytes in the buffer.
  private int buffered;

  /// The number of bytes in the file.
  private long written;

  FileAppender(StoredFile file) {
    this.file = file;
  }

  /// The size of the file, including buffered bytes.
  long position() {
    return written + buffered;
  }

  /// Encodes a block of the file `id`, and returns its location.
  BlockHandle append(BlockCodec codec, Bytes block, boolean compress, long id) {
    long start = position();
    int most = codec.maxPackedBytes(block.length());
    if (most > WRITE_BYTES) {
      flush();
      write(codec.pack(block, compress, id, start));
    } else {
      reserve(most);
      buffered += codec.pack(block, compress, id, start, buffer, buffered);
    }
    return new BlockHandle(start, (int) (position() - start));
  }

  /// Appends `footer`, makes the file durable, but not its name in the directory, and closes it.
  void finish(Bytes footer) {
    reserve(footer.length());
    footer.copyTo(buffer, buffered);
    buffered += footer.length();
    flush();
    file.sync();
    file.close();
  }

  /// Closes the file without its buffered bytes.
  void close() {
    file.close();
  }

  private void reserve(int bytes) {
    if (buffered + bytes > WRITE_BYTES) {
      flush();
    }
    if (buffered + bytes > buffer.length) {
      buffer = Arrays.copyOf(buffer, Math.clamp(4L * buffer.length, buffered + bytes, WRITE_BYTES));
    }
  }

  private void flush() {
    if (buffered > 0) {
      write(ByteBuffer.wrap(buffer, 0, buffered));
      buffered = 0;
    }
  }

  private void write(ByteBuffer bytes) {
    int length = bytes.remaining();
    file.write(written, bytes);
    written += length;
  }
}
