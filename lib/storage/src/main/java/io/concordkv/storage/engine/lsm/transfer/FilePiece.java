package io.concordkv.storage.engine.lsm.transfer;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;

/// A piece of a file in transfer.
///
/// @param file the id of a table or value file
/// @param offset the position of the piece in the file
public record FilePiece(long file, long offset, Bytes bytes) {
  /// The identity of the piece, without its bytes.
  public Name name() {
    return new Name(file, offset, bytes.length());
  }

  /// Identifies a piece by file, position and length.
  public record Name(long file, long offset, int length) {
    public void write(ByteWriter out) {
      out.u64(file).varint(offset).varint(length);
    }

    public static Name read(ByteReader in) {
      return new Name(in.u64(), in.varint(), (int) in.varint());
    }
  }
}
