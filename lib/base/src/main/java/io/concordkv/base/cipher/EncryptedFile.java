package io.concordkv.base.cipher;

import static io.concordkv.base.cipher.BlockLayout.BLOCK_BYTES;
import static io.concordkv.base.cipher.BlockLayout.STORED_BYTES;

import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.locks.ReentrantLock;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// An open encrypted file.
///
/// Reads take no lock. Only a read that finds a damaged block repeats it while no write runs: the
/// block may have been half written. [EncryptedFileWriter] writes.
final class EncryptedFile implements StoredFile {
  /// Limit of blocks that are read at once.
  private static final int RUN_BLOCKS = 16;

  private static final int TAG_BYTES = 16;

  private final String path;
  private final StoredFile stored;
  private final EncryptedFileSystem files;
  private final ReentrantLock writing = new ReentrantLock();

  /// Null if the file is read-only.
  private final @Nullable EncryptedFileWriter writer;

  /// Null while the file has no valid header. It is empty then, or its content is lost.
  private volatile FileHeader.@Nullable Opened header;

  /// Opens `stored`, whose name is `path` without the suffix. Throws if its key is missing.
  EncryptedFile(String path, StoredFile stored, EncryptedFileSystem files, boolean writable) {
    this.path = path;
    this.stored = stored;
    this.files = files;
    writer = writable ? new EncryptedFileWriter(stored, files) : null;
    header = readHeader();
    if (writer != null && header != null) {
      writer.resume(header);
    }
  }

  private FileHeader.@Nullable Opened readHeader() {
    var found = stored.size() == 0 ? null : FileHeader.read(stored);
    return found == null ? null : found.open(files.keys(), files.describe(path));
  }

  @Override
  public String path() {
    return path;
  }

  @Override
  public long size() {
    return BlockLayout.contentSize(stored.size());
  }

  @Override
  public int read(long position, ByteBuffer target) {
    var opened = header;
    if (opened == null) {
      opened = readHeader(); // another handle may have written it
      header = opened;
    }
    var key = opened == null ? null : opened.dataKey();
    var cipher = files.ciphers().borrow(key);
    int total = 0;
    while (target.hasRemaining()) {
      long at = position + total;
      int within = (int) (at % BLOCK_BYTES);
      int wanted = Math.min(target.remaining(), RUN_BLOCKS * BLOCK_BYTES - within);
      int done = readRun(cipher, key, at / BLOCK_BYTES, within, wanted, target);
      total += done;
      if (done < wanted) {
        break;
      }
    }
    files.ciphers().giveBack(cipher);
    return total;
  }

  private int readRun(
      BlockCipher cipher,
      @Nullable SecretKeySpec key,
      long first,
      int within,
      int wanted,
      ByteBuffer target) {
    int blocks = (within + wanted + BLOCK_BYTES - 1) / BLOCK_BYTES;
    var run = cipher.buffer(blocks);
    int bytes =
        stored.read(BlockLayout.offset(first), ByteBuffer.wrap(run, 0, blocks * STORED_BYTES));
    int readable = (int) Math.min(BlockLayout.contentOf(bytes) - within, wanted);
    var plain = cipher.plain;
    int done = 0;
    for (int i = 0; done < readable; i++) {
      int from = i == 0 ? within : 0;
      int count = Math.min(BLOCK_BYTES - from, readable - done);
      int available = Math.min(STORED_BYTES, bytes - i * STORED_BYTES);
      boolean direct = count == BLOCK_BYTES && target.hasArray();
      var to = direct ? target.array() : plain;
      int at = direct ? target.arrayOffset() + target.position() : 0;
      if (key == null) {
        Arrays.fill(to, at, at + BLOCK_BYTES, BlockCipher.FILLER);
      } else {
        cipher.open(key, first + i, run, i * STORED_BYTES, available, to, at);
        if (cipher.isDoubtful()) {
          readAgain(cipher, key, first + i, to, at);
        }
      }
      if (direct) {
        target.position(target.position() + count);
      } else {
        target.put(plain, from, count);
      }
      done += count;
    }
    return Math.max(0, done);
  }

  private void readAgain(BlockCipher cipher, SecretKeySpec key, long block, byte[] to, int at) {
    writing.lock();
    try {
      var again = new byte[STORED_BYTES + TAG_BYTES];
      int bytes = stored.read(BlockLayout.offset(block), ByteBuffer.wrap(again, 0, STORED_BYTES));
      int length = cipher.open(key, block, again, 0, bytes, to, at);
      if (cipher.isDoubtful()) {
        int version = length > 0 ? cipher.seal(again, 0).version() : 0;
        var copy = RescuedBlock.newer(stored, cipher, key, block, version);
        if (copy != null) {
          System.arraycopy(copy.plain, 0, to, at, BLOCK_BYTES);
        }
      }
    } finally {
      writing.unlock();
    }
  }

  private EncryptedFileWriter writer() {
    if (writer == null) {
      throw new IllegalStateException(path + " is open for reading only");
    }
    return writer;
  }

  @Override
  public void write(long position, ByteBuffer... sources) {
    writing.lock();
    try {
      header = writer().start();
      writer().write(position, sources);
    } finally {
      writing.unlock();
    }
  }

  @Override
  public void preallocate(long bytes) {
    writing.lock();
    try {
      header = writer().start();
      if (bytes > size()) {
        stored.preallocate(BlockLayout.storedSize(bytes));
      }
    } finally {
      writing.unlock();
    }
  }

  @Override
  public void truncate(long size) {
    writing.lock();
    try {
      if (size < size()) {
        writer().truncate(size);
      }
    } finally {
      writing.unlock();
    }
  }

  @Override
  public void sync() {
    writing.lock();
    try {
      writer().sync();
    } finally {
      writing.unlock();
    }
  }

  @Override
  public void close() {
    stored.close();
  }
}
