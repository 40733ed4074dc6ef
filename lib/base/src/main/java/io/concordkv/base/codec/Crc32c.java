package io.concordkv.base.codec;

import io.concordkv.base.Bytes;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/// CRC-32C (Castagnoli), the checksum of all formats. The JVM computes it with processor
/// instructions.
public final class Crc32c {
  private Crc32c() {}

  /// The checksum of all of `bytes`.
  public static int of(Bytes bytes) {
    return of(bytes.sharedArray(), bytes.sharedOffset(), bytes.length());
  }

  /// The checksum of `length` bytes, starting at `offset`.
  public static int of(byte[] array, int offset, int length) {
    var crc = new CRC32C();
    crc.update(array, offset, length);
    return (int) crc.getValue();
  }

  /// The checksum of the remaining bytes of `buffer`. Its position does not change.
  public static int of(ByteBuffer buffer) {
    var crc = new CRC32C();
    crc.update(buffer.duplicate());
    return (int) crc.getValue();
  }
}
