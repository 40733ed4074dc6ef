package io.concordkv.backup.store;

import io.airlift.compress.v3.zstd.ZstdCompressor;
import io.airlift.compress.v3.zstd.ZstdDecompressor;
import io.airlift.compress.v3.zstd.ZstdJavaCompressor;
import io.airlift.compress.v3.zstd.ZstdJavaDecompressor;
import io.airlift.compress.v3.zstd.ZstdNativeCompressor;
import io.airlift.compress.v3.zstd.ZstdNativeDecompressor;

/// The implementations of Zstandard for a [BlockSeal]. Each reads the blocks of the other.
public enum BlockCompression {
  /// For members, which a crash of native code would end.
  JAVA,
  /// The C library for large blocks, if this machine can load it; otherwise as [#JAVA].
  NATIVE;

  /// Smaller blocks do not repay the loading of the library.
  private static final int LEAST_NATIVE_BYTES = 1 << 20;

  private static final int NATIVE_LEVEL = 1;

  ZstdCompressor compressor(int contentBytes) {
    return isNative(contentBytes)
        ? new ZstdNativeCompressor(NATIVE_LEVEL)
        : new ZstdJavaCompressor();
  }

  ZstdDecompressor decompressor(int contentBytes, ZstdJavaDecompressor reused) {
    return isNative(contentBytes) ? new ZstdNativeDecompressor() : reused;
  }

  private boolean isNative(int contentBytes) {
    return this == NATIVE && contentBytes >= LEAST_NATIVE_BYTES && ZstdNativeCompressor.isEnabled();
  }
}
