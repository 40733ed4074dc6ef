package io.concordkv.storage.engine.lsm.block;

import io.airlift.compress.v3.Compressor;
import io.airlift.compress.v3.snappy.SnappyJavaCompressor;
import io.airlift.compress.v3.snappy.SnappyJavaDecompressor;
import io.airlift.compress.v3.zstd.ZstdJavaCompressor;
import io.airlift.compress.v3.zstd.ZstdJavaDecompressor;
import io.concordkv.storage.compression.Lz4BlockCompressor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.ToLongFunction;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import org.jspecify.annotations.Nullable;

/// The compression of a block.
///
/// LZ4 and Snappy have about the same speed and ratio. Zstd has a better ratio; compression takes
/// several times as long, decompression a few times as long.
///
/// The compressed bytes depend on the block alone, not on the machine, because replicas write the
/// same tables. So all compressors are plain Java with a fixed version, and a golden test checks
/// their output. Any decompressor may be used.
public enum Compression {
  NONE(0, 1),
  LZ4(1, 256),
  SNAPPY(2, 64),
  /// A block of 128 KiB with one repeated byte compresses to four bytes.
  ZSTD(3, 1 << 17);

  /// A decompressor has buffers larger than a block and serves one thread at a time. One spare
  /// instance is kept for reuse.
  private static final AtomicReference<@Nullable ZstdJavaDecompressor> ZSTD_SPARE =
      new AtomicReference<>();

  private static final Compression[] BY_CODE = values();

  // aircompressor has no module name, so Gradle and Maven put it on the class path even for a
  // modular program. No `requires` can name it there.
  static {
    var own = Compression.class.getModule();
    try {
      own.addReads(Class.forName("io.airlift.compress.v3.Compressor").getModule());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException("the library io.airlift:aircompressor-v3 is missing", e);
    }
  }

  public final int code;

  /// The largest number of bytes that one compressed byte can represent.
  final int mostFromAByte;

  Compression(int code, int mostFromAByte) {
    this.code = code;
    this.mostFromAByte = mostFromAByte;
  }

  /// A compressor for one thread at a time.
  interface Packer {
    /// The largest compressed size of `length` bytes.
    int mostOf(int length);

    /// Compresses to `target` from `at` on.
    ///
    /// @return the compressed size in bytes
    int pack(byte[] source, int offset, int length, byte[] target, int at);
  }

  /// Null for [#NONE].
  @Nullable Packer packer() {
    return switch (this) {
      case NONE -> null;
      case LZ4 -> new Lz4Packer();
      case SNAPPY -> packer(new SnappyJavaCompressor());
      case ZSTD -> packer(new ZstdJavaCompressor());
    };
  }

  /// Null for an unknown code.
  public static @Nullable Compression of(int code) {
    return code >= 0 && code < BY_CODE.length ? BY_CODE[code] : null;
  }

  /// Decompresses a block, which may fill `target`.
  ///
  /// @return the size of the block in bytes
  /// @throws RuntimeException if the compressed data is invalid or the block is larger than
  ///   `target`
  int unpack(byte[] source, int offset, int length, byte[] target) {
    return switch (this) {
      case NONE -> throw new IllegalStateException("an uncompressed block needs no decompression");
      case LZ4 -> Lz4Unpacker.INSTANCE.decompress(source, offset, length, target, 0, target.length);
      case SNAPPY ->
          new SnappyJavaDecompressor().decompress(source, offset, length, target, 0, target.length);
      case ZSTD ->
          (int) zstd(zstd -> zstd.decompress(source, offset, length, target, 0, target.length));
    };
  }

  /// The decompressed size according to the compressed data; -1 if it does not contain it. Callers
  /// check it before they allocate memory.
  ///
  /// @throws RuntimeException if the compressed data is invalid
  long unpackedBytes(byte[] source, int offset, int length) {
    return this == ZSTD ? zstd(zstd -> zstd.getDecompressedSize(source, offset, length)) : -1;
  }

  private static long zstd(ToLongFunction<ZstdJavaDecompressor> use) {
    var spare = ZSTD_SPARE.getAndSet(null);
    var unpacker = spare == null ? new ZstdJavaDecompressor() : spare;
    long result = use.applyAsLong(unpacker);
    ZSTD_SPARE.set(unpacker);
    return result;
  }

  private static Packer packer(Compressor compressor) {
    return new Packer() {
      @Override
      public int mostOf(int length) {
        return compressor.maxCompressedLength(length);
      }

      @Override
      public int pack(byte[] source, int offset, int length, byte[] target, int at) {
        return compressor.compress(source, offset, length, target, at, mostOf(length));
      }
    };
  }

  /// Loaded with the first compressed block, because it extracts a native library.
  private static final class Lz4Unpacker {
    static final LZ4SafeDecompressor INSTANCE = LZ4Factory.fastestInstance().safeDecompressor();
  }

  private static final class Lz4Packer implements Packer {
    private final Lz4BlockCompressor compressor = new Lz4BlockCompressor();

    @Override
    public int mostOf(int length) {
      return Lz4BlockCompressor.maxCompressedBytes(length);
    }

    @Override
    public int pack(byte[] source, int offset, int length, byte[] target, int at) {
      return compressor.compressNext(source, offset, length, target, at);
    }
  }
}
