package io.concordkv.base.cipher;

import static io.concordkv.base.cipher.BlockLayout.BLOCK_BYTES;
import static io.concordkv.base.cipher.BlockLayout.STORED_BYTES;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Objects;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// Writes the blocks of one file.
///
/// A power failure may damage a block that is written anew, but never synced bytes outside of the
/// written range:
/// 1. A whole block is encrypted with a fresh nonce.
/// 2. Bytes behind the synced content of a block are appended; see [BlockCipher].
/// 3. Before synced bytes of a block are encrypted again, the block is copied to [RescuedBlock].
///
/// No nonce is used twice: each writer draws a random one and counts in its last four bytes, and
/// each file has a key of its own.
final class EncryptedFileWriter {
  /// Limit of remembered partial blocks.
  private static final int MAX_PARTIAL = 16;

  /// Limit of blocks that are written at once.
  private static final int RUN_BLOCKS = 16;

  private final StoredFile stored;
  private final EncryptedFileSystem files;
  private final LinkedHashMap<Long, PartialBlock> partial = new LinkedHashMap<>();
  private final ByteBuffer nonces = ByteBuffer.allocate(BlockCipher.NONCE_BYTES);

  /// Whether the random part of the nonces has been drawn.
  private boolean drawn;

  /// The counter of the next nonce. Before it wraps, a new random part is drawn.
  private int used;

  /// The file's header with its data key, or null before the first write.
  private FileHeader.@Nullable Opened header;

  /// The block in the rescue area whose overwrite is not synced yet; -1 for none.
  private long rescued = -1;

  EncryptedFileWriter(StoredFile stored, EncryptedFileSystem files) {
    this.stored = stored;
    this.files = files;
  }

  /// Continues a file with a header. Restores the block that a power failure damaged in an
  /// overwrite.
  void resume(FileHeader.Opened existing) {
    header = existing;
    long number = RescuedBlock.number(stored);
    if (number < 0) {
      return;
    }
    var cipher = files.ciphers().borrow(key());
    var block = new PartialBlock(number);
    int bytes = readStored(block);
    int length = cipher.open(key(), number, block.stored, 0, bytes, block.plain, 0);
    if (cipher.isDoubtful()) {
      int version = length > 0 ? cipher.seal(block.stored, 0).version() : 0;
      var copy = RescuedBlock.newer(stored, cipher, key(), number, version);
      if (copy != null) {
        stored.write(BlockLayout.offset(number), ByteBuffer.wrap(copy.stored, 0, bytes));
        stored.sync();
      }
    }
    files.ciphers().giveBack(cipher);
    RescuedBlock.clear(stored);
  }

  private int readStored(PartialBlock block) {
    return stored.read(
        BlockLayout.offset(block.number), ByteBuffer.wrap(block.stored, 0, STORED_BYTES));
  }

  /// Writes a header unless the file has one.
  FileHeader.Opened start() {
    var existing = header;
    if (existing == null) {
      // Content without a header was never synced, or is lost.
      existing = files.newHeader(stored.size() > 0);
      existing.header().write(stored);
      header = existing;
    }
    return existing;
  }

  private SecretKeySpec key() {
    return Objects.requireNonNull(header).dataKey();
  }

  private byte[] nonce() {
    if (!drawn || used == -1) {
      nonces.put(0, files.entropy(BlockCipher.NONCE_BYTES));
      used = 0;
      drawn = true;
    }
    nonces.putInt(BlockCipher.NONCE_BYTES - 4, used++);
    return nonces.array().clone();
  }

  void write(long position, ByteBuffer... sources) {
    var cipher = files.ciphers().borrow(key());
    var in = new Sources(sources);
    long at = position;
    for (long left = in.remaining(); left > 0; left = in.remaining()) {
      int within = (int) (at % BLOCK_BYTES);
      if (within == 0 && left >= BLOCK_BYTES) {
        int blocks = (int) Math.min(left / BLOCK_BYTES, RUN_BLOCKS);
        writeWhole(cipher, at / BLOCK_BYTES, blocks, in);
        at += (long) blocks * BLOCK_BYTES;
      } else {
        var bytes = new byte[(int) Math.min(BLOCK_BYTES - within, left)];
        in.get(bytes);
        writePart(cipher, at / BLOCK_BYTES, within, bytes);
        at += bytes.length;
      }
    }
    files.ciphers().giveBack(cipher);
  }

  /// Several buffers as one.
  private static final class Sources {
    private final ByteBuffer[] buffers;

    Sources(ByteBuffer... buffers) {
      this.buffers = buffers;
    }

    long remaining() {
      long total = 0;
      for (var buffer : buffers) {
        total += buffer.remaining();
      }
      return total;
    }

    void get(byte[] target) {
      int done = 0;
      for (var buffer : buffers) {
        int count = Math.min(buffer.remaining(), target.length - done);
        buffer.get(target, done, count);
        done += count;
      }
    }
  }

  private void writeWhole(BlockCipher cipher, long first, int blocks, Sources source) {
    var plain = cipher.plain;
    var run = cipher.buffer(blocks);
    for (int i = 0; i < blocks; i++) {
      partial.remove(first + i);
      source.get(plain);
      cipher.seal(key(), first + i, 1, nonce(), plain, 0, BLOCK_BYTES, run, i * STORED_BYTES);
    }
    stored.write(BlockLayout.offset(first), ByteBuffer.wrap(run, 0, blocks * STORED_BYTES));
  }

  private void writePart(BlockCipher cipher, long number, int from, byte[] bytes) {
    var block = partial(cipher, number);
    int to = from + bytes.length;
    if (!block.torn && block.contains(from, bytes)) {
      // Also makes content durable that only the page cache has.
      stored.write(BlockLayout.offset(number), block.image());
      return;
    }
    boolean replaced = from == 0 && to >= block.length;
    boolean keeps = block.synced != PartialBlock.NO_SEAL && !replaced;
    boolean appends = keeps && from >= block.length && block.appendable;
    if (keeps && !appends) {
      rescue(block);
    }
    int length = block.length;
    var before = Arrays.copyOfRange(block.plain, from, to);
    System.arraycopy(bytes, 0, block.plain, from, bytes.length);
    block.length = Math.max(length, to);
    if (appends) {
      var seal =
          new BlockCipher.Seal(1 - block.synced, block.seal.version() + 1, block.seal.nonce());
      cipher.append(key(), number, seal, nonce(), block.plain, length, to, block.stored);
      block.seal = seal;
    } else {
      encrypt(cipher, block);
    }
    try {
      stored.write(BlockLayout.offset(number), block.image());
    } catch (FileException failed) {
      // The block on disk may be torn. The next write encrypts it again, from memory.
      System.arraycopy(before, 0, block.plain, from, before.length);
      block.length = length;
      block.appendable = false;
      block.torn = true;
      throw failed;
    }
  }

  /// Encrypts the block with a fresh nonce. Nothing of it is synced then.
  private void encrypt(BlockCipher cipher, PartialBlock block) {
    var seal = new BlockCipher.Seal(0, block.seal.version() + 1, nonce());
    cipher.seal(
        key(),
        block.number,
        seal.version(),
        seal.nonce(),
        block.plain,
        0,
        block.length,
        block.stored,
        0);
    block.seal = seal;
    block.synced = PartialBlock.NO_SEAL;
    block.appendable = true;
    block.torn = false;
  }

  private PartialBlock partial(BlockCipher cipher, long number) {
    var known = partial.get(number);
    if (known != null) {
      return known;
    }
    var block = new PartialBlock(number);
    int bytes = readStored(block);
    int length = cipher.open(key(), number, block.stored, 0, bytes, block.plain, 0);
    if (length > 0) {
      block.seal = cipher.seal(block.stored, 0);
      block.synced = block.seal.index();
    }
    block.length = Math.max(0, length);
    if (cipher.isDoubtful()) {
      // The damaged part stays damaged for its readers.
      boolean empty = length < 0 && Objects.requireNonNull(header).header().reused();
      block.length = empty ? 0 : (int) BlockLayout.contentOf(bytes);
      block.torn = true;
      Arrays.fill(block.plain, block.length, BLOCK_BYTES, (byte) 0);
    }
    if (partial.size() == MAX_PARTIAL) {
      partial.pollFirstEntry();
    }
    partial.put(number, block);
    return block;
  }

  private void rescue(PartialBlock block) {
    if (rescued >= 0) {
      sync();
    }
    RescuedBlock.write(stored, block.number, block.stored);
    stored.sync();
    rescued = block.number;
  }

  void truncate(long size) {
    long last = size / BLOCK_BYTES;
    int within = (int) (size % BLOCK_BYTES);
    partial.keySet().removeIf(number -> number > last || (number == last && within == 0));
    if (within > 0) {
      start();
      var cipher = files.ciphers().borrow(key());
      var block = partial(cipher, last);
      if (block.length > within) {
        if (block.synced != PartialBlock.NO_SEAL) {
          rescue(block);
        }
        Arrays.fill(block.plain, within, BLOCK_BYTES, (byte) 0);
        block.length = within;
        encrypt(cipher, block);
        stored.write(BlockLayout.offset(last), block.image());
        // The shorter block has to be durable first: the longer one is invalid without its end.
        sync();
      }
      files.ciphers().giveBack(cipher);
    }
    stored.truncate(BlockLayout.storedSize(size));
  }

  void sync() {
    stored.sync();
    for (var block : partial.values()) {
      block.synced = block.length == 0 ? PartialBlock.NO_SEAL : block.seal.index();
    }
    if (rescued >= 0) {
      rescued = -1;
      RescuedBlock.clear(stored);
    }
  }
}
