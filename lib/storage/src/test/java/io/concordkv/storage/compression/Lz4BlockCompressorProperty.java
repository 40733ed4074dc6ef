package io.concordkv.storage.compression;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.testkit.Gen;
import java.util.Arrays;
import java.util.List;
import net.jpountz.lz4.LZ4Factory;
import org.junit.jupiter.api.Test;

final class Lz4BlockCompressorProperty {
  private static final List<LZ4Factory> DECOMPRESSORS =
      List.of(LZ4Factory.fastestInstance(), LZ4Factory.safeInstance());

  /// The decompressors of lz4-java also check the rules about the end of a block.
  @Test
  void every_lz4_decompressor_restores_the_block() {
    Gen.check(
        400,
        gen -> {
          int length = gen.oneIn(20) ? gen.between(60_000, 200_000) : gen.below(5_000);
          var block = block(gen, length);
          int margin = gen.below(9);
          var source = new byte[margin + length + gen.below(3)];
          System.arraycopy(block, 0, source, margin, length);
          var target = new byte[margin + Lz4BlockCompressor.maxCompressedBytes(length)];

          int size = Lz4BlockCompressor.compress(source, margin, length, target, margin);

          for (var factory : DECOMPRESSORS) {
            var restored = new byte[length];
            assertThat(factory.safeDecompressor().decompress(target, margin, size, restored, 0))
                .isEqualTo(length);
            assertThat(restored).isEqualTo(block);
          }
          assertThat(Arrays.copyOfRange(target, margin, margin + size))
              .as("the place in the array does not matter")
              .isEqualTo(compressed(block));
        });
  }

  @Test
  void earlier_blocks_of_an_instance_do_not_change_its_output() {
    var compressor = new Lz4BlockCompressor();
    Gen.check(
        50,
        gen -> {
          var block = block(gen, gen.below(5_000));
          var target = new byte[Lz4BlockCompressor.maxCompressedBytes(block.length)];

          int size = compressor.compressNext(block, 0, block.length, target, 0);

          assertThat(Arrays.copyOf(target, size)).isEqualTo(compressed(block));
        });
  }

  @Test
  void repeated_data_becomes_about_as_small_as_with_the_reference_compressor() {
    Gen.check(
        50,
        gen -> {
          var block = block(gen, gen.between(4_096, 65_536));
          int reference = LZ4Factory.safeInstance().fastCompressor().compress(block).length;
          assertThat(compressed(block).length).isLessThan(reference + reference / 8 + 64);
        });
  }

  static byte[] compressed(byte[] block) {
    var target = new byte[Lz4BlockCompressor.maxCompressedBytes(block.length)];
    int size = Lz4BlockCompressor.compress(block, 0, block.length, target, 0);
    return Arrays.copyOf(target, size);
  }

  /// A mixture of new bytes and copies of earlier ones at all distances and lengths.
  private static byte[] block(Gen gen, int length) {
    var block = new byte[length];
    int symbols = gen.oneOf(1, 2, 4, 30, 256);
    int longest = gen.oneOf(3, 20, 300, 5_000);
    int at = 0;
    while (at < length) {
      int end = Math.min(length, at + gen.between(1, longest));
      if (at > 0 && gen.oneIn(2)) {
        int distance = gen.between(1, at);
        for (; at < end; at++) {
          block[at] = block[at - distance];
        }
      } else {
        for (; at < end; at++) {
          block[at] = (byte) gen.below(symbols);
        }
      }
    }
    return block;
  }
}
