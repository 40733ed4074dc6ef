package io.concordkv.storage.engine.lsm.block;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.codec.Crc32c;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import net.jpountz.lz4.LZ4Factory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The exact output of every compressor. Replicas write equal table files only if they compress a
/// block to the same bytes on any machine. A change is safe, since readers accept both outputs, but
/// members then exchange more files during a rolling upgrade.
final class CompressedBytesTest {
  private static final Map<Compression, String> EXPECTED =
      Map.of(
          Compression.LZ4,
          """
          zeros, 4 KiB: 26 bytes, CRC-32C 95fdba7b
          records, 8 KiB: 1743 bytes, CRC-32C 0c0a7d4d
          records, 64 KiB: 12681 bytes, CRC-32C a41171ea
          noise, 16 KiB: 16450 bytes, CRC-32C 719a0863
          short matches, 16 KiB: 14637 bytes, CRC-32C 018710ee
          long matches, 64 KiB: 34386 bytes, CRC-32C 4178fff0
          matches beyond 64 KiB: 136148 bytes, CRC-32C edac3efc
          """,
          Compression.SNAPPY,
          """
          zeros, 4 KiB: 196 bytes, CRC-32C 08b278ff
          records, 8 KiB: 1701 bytes, CRC-32C 2ce4041f
          records, 64 KiB: 12985 bytes, CRC-32C 83367233
          noise, 16 KiB: 16390 bytes, CRC-32C 89ae0861
          short matches, 16 KiB: 14144 bytes, CRC-32C b06b01fd
          long matches, 64 KiB: 34919 bytes, CRC-32C 79cefb16
          matches beyond 64 KiB: 168380 bytes, CRC-32C 0100f8d0
          """,
          Compression.ZSTD,
          """
          zeros, 4 KiB: 23 bytes, CRC-32C 7ed381d8
          records, 8 KiB: 867 bytes, CRC-32C ef31239e
          records, 64 KiB: 7352 bytes, CRC-32C cb9bf1ab
          noise, 16 KiB: 16398 bytes, CRC-32C 3c37393d
          short matches, 16 KiB: 12880 bytes, CRC-32C 53ea2564
          long matches, 64 KiB: 31941 bytes, CRC-32C ae77002f
          matches beyond 64 KiB: 134722 bytes, CRC-32C 4cfc0627
          """);

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void a_block_is_compressed_to_the_same_bytes_everywhere(Compression compression) {
    var packer = Objects.requireNonNull(compression.packer());
    var lines =
        blocks().entrySet().stream()
            .map(block -> line(block.getKey(), pack(packer, block.getValue())))
            .collect(Collectors.joining());
    assertThat(lines).isEqualTo(EXPECTED.get(compression));
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void earlier_blocks_of_a_compressor_do_not_matter(Compression compression) {
    var used = Objects.requireNonNull(compression.packer());
    for (var block : blocks().values()) {
      var fresh = Objects.requireNonNull(compression.packer());
      assertThat(pack(used, block)).isEqualTo(pack(fresh, block));
    }
  }

  @Test
  void blocks_of_every_lz4_compressor_are_read() {
    var factories =
        new LZ4Factory[] {
          LZ4Factory.fastestInstance(), LZ4Factory.fastestJavaInstance(), LZ4Factory.safeInstance()
        };
    for (var factory : factories) {
      for (var block : blocks().values()) {
        var packed = factory.fastCompressor().compress(block);
        var unpacked = new byte[block.length];
        assertThat(Compression.LZ4.unpack(packed, 0, packed.length, unpacked))
            .isEqualTo(block.length);
        assertThat(unpacked).isEqualTo(block);
      }
    }
  }

  private static String line(String name, byte[] packed) {
    return String.format(
        Locale.ROOT, "%s: %d bytes, CRC-32C %08x\n", name, packed.length, crc(packed));
  }

  private static int crc(byte[] bytes) {
    return Crc32c.of(bytes, 0, bytes.length);
  }

  private static byte[] pack(Compression.Packer packer, byte[] block) {
    var target = new byte[packer.mostOf(block.length)];
    return Arrays.copyOf(target, packer.pack(block, 0, block.length, target, 0));
  }

  private static Map<String, byte[]> blocks() {
    var blocks = new LinkedHashMap<String, byte[]>();
    var random = new SplittableRandom(42);
    blocks.put("zeros, 4 KiB", new byte[4 << 10]);
    blocks.put("records, 8 KiB", records(random, 8 << 10));
    blocks.put("records, 64 KiB", records(random, 64 << 10));
    var noise = new byte[16 << 10];
    random.nextBytes(noise);
    blocks.put("noise, 16 KiB", noise);
    blocks.put("short matches, 16 KiB", copies(random, 16 << 10, 8));
    blocks.put("long matches, 64 KiB", copies(random, 64 << 10, 4_000));
    blocks.put("matches beyond 64 KiB", copies(random, 200 << 10, 90_000));
    return blocks;
  }

  /// Ascending keys with short values.
  private static byte[] records(SplittableRandom random, int length) {
    var block = new byte[length];
    int at = 0;
    for (int i = 0; at < length; i++) {
      var text = "/registry/pods/default/web-%05d{\"node\":%d}".formatted(i, random.nextInt(1_000));
      for (int c = 0; c < text.length() && at < length; c++) {
        block[at++] = (byte) text.charAt(c);
      }
    }
    return block;
  }

  /// New bytes and copies of earlier ones in random order, each run at most `longest` bytes long.
  private static byte[] copies(SplittableRandom random, int length, int longest) {
    var block = new byte[length];
    int at = 0;
    while (at < length) {
      boolean copy = at > 0 && random.nextBoolean();
      int distance = copy ? random.nextInt(at) + 1 : 0;
      for (int end = Math.min(length, at + 1 + random.nextInt(longest)); at < end; at++) {
        block[at] = copy ? block[at - distance] : (byte) random.nextInt(256);
      }
    }
    return block;
  }
}
