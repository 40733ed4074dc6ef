package io.concordkv.base.cipher;

import static io.concordkv.base.cipher.BlockLayout.BLOCK_BYTES;
import static io.concordkv.base.cipher.BlockLayout.SEALS_BYTES;
import static io.concordkv.base.cipher.BlockLayout.STORED_BYTES;

import java.nio.ByteBuffer;
import java.util.Arrays;

/// A block that was written in part, as a writer knows it.
final class PartialBlock {
  static final int NO_SEAL = -1;

  final long number;

  /// The content; zeros behind `length`.
  final byte[] plain = new byte[BLOCK_BYTES];

  /// The block as it is in the file, and room for a tag.
  final byte[] stored = new byte[STORED_BYTES + BlockCipher.NONCE_BYTES + 4];

  /// The number of written bytes in the block.
  int length;

  /// The newest seal.
  BlockCipher.Seal seal = new BlockCipher.Seal(0, 0, new byte[BlockCipher.NONCE_BYTES]);

  /// The index of the seal that must survive a power failure; [#NO_SEAL] if nothing was synced.
  int synced = NO_SEAL;

  /// Whether the key stream behind `length` is unused.
  boolean appendable;

  /// Whether the file may have something else than `stored`.
  boolean torn;

  PartialBlock(long number) {
    this.number = number;
  }

  boolean contains(int from, byte[] bytes) {
    int to = from + bytes.length;
    return to <= length && Arrays.equals(plain, from, to, bytes, 0, bytes.length);
  }

  ByteBuffer image() {
    return ByteBuffer.wrap(stored, 0, SEALS_BYTES + length);
  }
}
