package io.concordkv.storage.engine.lsm.block;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;

/// The location of a block in a file.
///
/// @param length the size with the trailer; 0 means no block
public record BlockHandle(long offset, int length) {
  public static final BlockHandle NONE = new BlockHandle(0, 0);

  /// The encoded form for an index.
  public Bytes written() {
    return new ByteWriter(16).varint(offset).varint(length).finish();
  }

  public boolean isNone() {
    return length == 0;
  }

  public long end() {
    return offset + length;
  }
}
