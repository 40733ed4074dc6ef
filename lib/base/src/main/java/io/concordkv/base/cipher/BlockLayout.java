package io.concordkv.base.cipher;

/// The positions of an encrypted file: a header, then one stored block for each 4096 bytes of
/// content. A stored block begins with two seals; the last one ends with the file.
final class BlockLayout {
  /// The content of a block.
  static final int BLOCK_BYTES = 4096;

  static final int SEAL_BYTES = 48;
  static final int SEALS_BYTES = 2 * SEAL_BYTES;
  static final int STORED_BYTES = SEALS_BYTES + BLOCK_BYTES;

  /// The header with its copy and the rescued block.
  static final int HEADER_BYTES = 8192;

  private BlockLayout() {}

  /// The position of a stored block.
  static long offset(long block) {
    return HEADER_BYTES + block * STORED_BYTES;
  }

  /// The size of a file with `size` bytes of content.
  static long storedSize(long size) {
    long rest = size % BLOCK_BYTES;
    return offset(size / BLOCK_BYTES) + (rest == 0 ? 0 : SEALS_BYTES + rest);
  }

  /// The size of the content of a file with `stored` bytes.
  static long contentSize(long stored) {
    return stored <= HEADER_BYTES ? 0 : contentOf(stored - HEADER_BYTES);
  }

  /// The size of the content in the first `bytes` of adjacent stored blocks.
  static long contentOf(long bytes) {
    long rest = bytes % STORED_BYTES;
    return bytes / STORED_BYTES * BLOCK_BYTES + Math.max(0, rest - SEALS_BYTES);
  }
}
