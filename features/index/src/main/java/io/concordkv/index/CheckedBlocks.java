package io.concordkv.index;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.store.BufferedIndexInput;
import org.jspecify.annotations.Nullable;

/// Reads and writes a file as blocks with checksums. Lucene verifies only whole files, so a query
/// would use damaged bytes. The format is docs/formats/index.md.
final class CheckedBlocks {
  private static final int BLOCK_BYTES = 1024;
  private static final int CONTENT_BYTES = BLOCK_BYTES - Integer.BYTES;
  private static final int READ_BYTES = 3 * CONTENT_BYTES;
  private static final int WRITE_BYTES = 16 * BLOCK_BYTES;
  private static final int ROOM_CHECK_BYTES = 1 << 20;

  private CheckedBlocks() {}

  static long contentBytes(long fileBytes) {
    return Math.max(0, fileBytes - Integer.BYTES * Math.ceilDiv(fileBytes, BLOCK_BYTES));
  }

  private static int checksum(long block, ByteBuffer bytes, int from, int length) {
    return Crc32c.of(Bytes.wrap(bytes.array(), bytes.arrayOffset() + from, length)) ^ (int) block;
  }

  /// Lucene closes no clones and slices, which share the file.
  static final class Input extends BufferedIndexInput {
    private final IndexFiles.Handle file;
    private final long length;
    private boolean cloned;

    Input(String name, IndexFiles.Handle file, long length) {
      super(name, READ_BYTES);
      this.file = file;
      this.length = length;
    }

    @Override
    protected void readInternal(ByteBuffer target) throws IOException {
      long start = getFilePointer();
      long end = start + target.remaining();
      if (end > length) {
        throw new EOFException(toString());
      }
      long first = start / CONTENT_BYTES;
      int count = (int) (Math.ceilDiv(end, CONTENT_BYTES) - first);
      var blocks = ByteBuffer.allocate(count * BLOCK_BYTES);
      int _ = file.read(first * BLOCK_BYTES, blocks);
      int skipped = (int) (start % CONTENT_BYTES);
      for (int i = 0; i < count; i++) {
        int at = i * BLOCK_BYTES;
        int size = (int) Math.min(CONTENT_BYTES, length - (first + i) * CONTENT_BYTES);
        if (blocks.getInt(at + size) != checksum(first + i, blocks, at, size)) {
          throw new CorruptIndexException("block " + (first + i) + " is damaged", this);
        }
        target.put(blocks.array(), at + skipped, Math.min(size - skipped, target.remaining()));
        skipped = 0;
      }
    }

    @Override
    protected void seekInternal(long position) {}

    @Override
    public long length() {
      return length;
    }

    @Override
    public Input clone() {
      var copy = (Input) super.clone();
      copy.cloned = true;
      return copy;
    }

    @Override
    public void close() {
      if (!cloned) {
        file.close();
      }
    }
  }

  /// Creates its file at the first full buffer: each index keeps a few tiny outputs open.
  static final class Output extends OutputStream {
    private final IndexFiles files;
    private final String path;
    private final ByteBuffer blocks = ByteBuffer.allocate(WRITE_BYTES);
    private @Nullable StoredFile file;
    private long writtenBytes;
    private boolean closed;

    Output(IndexFiles files, String path) {
      this.files = files;
      this.path = path;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        if (!blocks.hasRemaining()) {
          store();
        }
        int room = CONTENT_BYTES - blocks.position() % BLOCK_BYTES;
        int size = Math.min(room, length - done);
        blocks.put(source, offset + done, size);
        done += size;
        if (size == room) {
          endBlock();
        }
      }
    }

    private void endBlock() {
      int size = blocks.position() % BLOCK_BYTES;
      int at = blocks.position() - size;
      if (size > 0) {
        blocks.putInt(checksum((writtenBytes + at) / BLOCK_BYTES, blocks, at, size));
      }
    }

    private void store() throws IOException {
      if (writtenBytes % ROOM_CHECK_BYTES == 0) {
        files.requireRoom();
      }
      if (file == null) {
        file = files.system().open(path, FileSystem.Mode.CREATE);
      }
      file.write(writtenBytes, blocks.slice(0, blocks.position()));
      writtenBytes += blocks.position();
      blocks.clear();
    }

    @Override
    public void close() throws IOException {
      if (closed) {
        return;
      }
      closed = true;
      try {
        endBlock();
        store();
      } finally {
        if (file != null) {
          file.close();
        }
      }
    }
  }
}
