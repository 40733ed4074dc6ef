package io.concordkv.storage.engine.lsm.block;

import io.airlift.compress.v3.MalformedInputException;
import io.concordkv.base.Bytes;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import net.jpountz.lz4.LZ4Exception;
import org.jspecify.annotations.Nullable;

/// Encodes blocks for files and decodes them: compressed if that saves an eighth, and always with a
/// checksum. One thread at a time may encode.
public final class BlockCodec {
  /// The type and the checksum after every block.
  public static final int TRAILER_BYTES = 5;

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private final Compression compression;
  private final Compression.@Nullable Packer packer;

  /// @param compression for blocks that may be compressed
  public BlockCodec(Compression compression) {
    this.compression = compression;
    this.packer = compression.packer();
  }

  /// The encoded `block` with its trailer, for `position` in the file `table`.
  public ByteBuffer pack(Bytes block, boolean compress, long table, long position) {
    var stored = new byte[maxPackedBytes(block.length())];
    return ByteBuffer.wrap(stored, 0, pack(block, compress, table, position, stored, 0));
  }

  /// The space that the encoding of a block of `length` bytes needs.
  public int maxPackedBytes(int length) {
    return (packer == null ? length : Math.max(length, 4 + packer.mostOf(length))) + TRAILER_BYTES;
  }

  /// Encodes `block` into `target` from `at` on, where [#maxPackedBytes] must fit.
  ///
  /// @return the encoded size in bytes
  public int pack(Bytes block, boolean compress, long table, long position, byte[] target, int at) {
    int length = block.length();
    int body = length;
    var type = Compression.NONE;
    if (compress && packer != null) {
      int packed =
          4 + packer.pack(block.sharedArray(), block.sharedOffset(), length, target, at + 4);
      if (packed <= length - length / 8) {
        INT.set(target, at, length);
        body = packed;
        type = compression;
      }
    }
    if (type == Compression.NONE) {
      block.copyTo(target, at);
    }
    target[at + body] = (byte) type.code;
    INT.set(target, at + body + 1, crc(target, at, body + 1, table, position));
    return body + TRAILER_BYTES;
  }

  /// The decoded block; null if it is damaged.
  @SuppressWarnings("ReferenceEquality") // a decompressed block has an array of its own
  public static byte @Nullable [] unpack(byte[] stored, long table, long position) {
    var block = unpackShared(stored, table, position);
    if (block == null) {
      return null;
    }
    return block.sharedArray() == stored ? block.toArray() : block.sharedArray();
  }

  /// The decoded block, or null if it is damaged. An uncompressed block is a slice of `stored`, and
  /// takes its ownership.
  public static @Nullable Bytes unpackShared(byte[] stored, long table, long position) {
    int body = stored.length - TRAILER_BYTES;
    if (body < 0) {
      return null;
    }
    int crc = (int) INT.get(stored, body + 1);
    if (crc != crc(stored, 0, body + 1, table, position)) {
      return null;
    }
    var compression = Compression.of(stored[body]);
    if (compression == null) {
      return null;
    }
    if (compression == Compression.NONE) {
      return Bytes.wrap(stored, 0, body);
    }
    var block = decompress(compression, stored, body);
    return block == null ? null : Bytes.wrap(block);
  }

  /// The CRC-32C of the bytes, the file id and the position. So a block at the wrong place is
  /// detected.
  public static int crc(byte[] array, int offset, int length, long file, long position) {
    var crc = new CRC32C();
    crc.update(array, offset, length);
    var place = new byte[16];
    LONG.set(place, 0, file);
    LONG.set(place, 8, position);
    crc.update(place);
    return (int) crc.getValue();
  }

  private static byte @Nullable [] decompress(Compression compression, byte[] stored, int body) {
    if (body < 4) {
      return null;
    }
    int length = (int) INT.get(stored, 0);
    if (length < 0 || length / compression.mostFromAByte > body) {
      return null;
    }
    try {
      long said = compression.unpackedBytes(stored, 4, body - 4);
      if (said >= 0 && said != length) {
        return null;
      }
      var data = new byte[length];
      return compression.unpack(stored, 4, body - 4, data) == length ? data : null;
    } catch (LZ4Exception
        | MalformedInputException
        | IllegalArgumentException
        | IndexOutOfBoundsException damaged) {
      return null;
    }
  }
}
