package io.concordkv.embedded.log;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.compression.Lz4BlockCompressor;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import org.jspecify.annotations.Nullable;

/// Compresses encoded commits. The result has their length in 32 bits, followed by one LZ4 block.
public final class CommitCompression {
  private static final int LENGTH_BYTES = 4;
  private static final int MAX_RATIO = 256;

  private static final LZ4SafeDecompressor DECOMPRESSOR =
      LZ4Factory.fastestInstance().safeDecompressor();

  private CommitCompression() {}

  /// The compressed bytes; null if that saves less than an eighth.
  public static @Nullable Bytes compress(Bytes raw) {
    int length = raw.length();
    var packed = new byte[LENGTH_BYTES + Lz4BlockCompressor.maxCompressedBytes(length)];
    int size =
        LENGTH_BYTES
            + Lz4BlockCompressor.compress(
                raw.sharedArray(), raw.sharedOffset(), length, packed, LENGTH_BYTES);
    if (size > length - length / 8) {
      return null;
    }
    new ByteWriter(LENGTH_BYTES).u32(length).finish().copyTo(packed, 0);
    return Bytes.wrap(packed, 0, size);
  }

  /// The original bytes. Throws a [CorruptionError] for other input, before it allocates more
  /// memory than the input can stand for.
  static Bytes decompress(Bytes bytes) {
    var reader = new ByteReader(bytes);
    int length = reader.u32();
    var packed = reader.rest();
    if (length < 0 || length / MAX_RATIO > packed.length()) {
      throw new CorruptionError(length + " bytes of the log cannot be compressed so far");
    }
    var raw = new byte[length];
    try {
      int size =
          DECOMPRESSOR.decompress(
              packed.sharedArray(), packed.sharedOffset(), packed.length(), raw, 0, length);
      if (size == length) {
        return Bytes.wrap(raw);
      }
    } catch (LZ4Exception _) {
      // Reported below.
    }
    throw new CorruptionError("a block of the log does not decompress to " + length + " bytes");
  }
}
