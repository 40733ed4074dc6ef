package io.concordkv.storage.engine.run;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.Cursor;

/// The location of a separated value.
///
/// @param file the id of the value file
/// @param offset the position of the value's block
/// @param length the size of the block with its trailer
/// @param valueBytes the length of the value, or -1 if it was stored by format 5 or earlier
/// @param head the first [Cursor#HEAD_BYTES] of the value, if its length is known
public record ValueReference(long file, long offset, int length, int valueBytes, Bytes head) {
  private static final int MOST_BYTES = 30 + Cursor.HEAD_BYTES;

  /// A reference that has only the location of the value, as stored by format 5 or earlier.
  public static ValueReference withoutHead(long file, long offset, int length) {
    return new ValueReference(file, offset, length, -1, Bytes.EMPTY);
  }

  public boolean hasHead() {
    return valueBytes >= 0;
  }

  /// This reference with the length and the head of its value.
  public ValueReference describing(Bytes value) {
    return new ValueReference(
        file,
        offset,
        length,
        value.length(),
        value.slice(0, Math.min(value.length(), Cursor.HEAD_BYTES)));
  }

  public Bytes encoded() {
    var out = new ByteWriter(MOST_BYTES).varint(file).varint(offset).varint(length);
    return (hasHead() ? out.varint(valueBytes).raw(head) : out).finish();
  }

  public static ValueReference decode(Bytes encoded) {
    var in = new ByteReader(encoded);
    long file = in.varint();
    long offset = in.varint();
    int length = (int) in.varint();
    if (in.remaining() == 0) {
      return ValueReference.withoutHead(file, offset, length);
    }
    int valueBytes = (int) in.varint();
    if (in.remaining() != Math.min(valueBytes, Cursor.HEAD_BYTES)) {
      throw new CorruptionError("a reference to a value has a head of the wrong length");
    }
    return new ValueReference(file, offset, length, valueBytes, in.rest());
  }
}
