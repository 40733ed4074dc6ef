package io.concordkv.storage.compression;

import static io.concordkv.storage.compression.Lz4BlockCompressorProperty.compressed;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/// Compressed blocks in full, as the LZ4 block format describes them.
final class Lz4BlockCompressorTest {
  @Test
  void a_block_too_short_for_a_match_is_one_run_of_literals() {
    assertThat(hex("")).isEqualTo("00");
    assertThat(hex("aaaaaaaaaaaa")).isEqualTo("c0" + "61".repeat(12));
  }

  @Test
  void a_repeated_byte_is_a_match_with_distance_one() {
    // One literal, a match of 4 + 15 + 75 bytes, and the five literals that end a block.
    assertThat(hex("a".repeat(100))).isEqualTo("1f6101004b" + "506161616161");
  }

  @Test
  void a_repeated_text_is_a_match_with_its_distance() {
    // 11 literals, a match of 4 + 6 bytes, and the five literals that end a block.
    assertThat(hex("0123456789-0123456789-end."))
        .isEqualTo("b6" + "303132333435363738392d" + "0b00" + "50" + "2d656e642e");
  }

  private static String hex(String block) {
    return HexFormat.of().formatHex(compressed(block.getBytes(StandardCharsets.US_ASCII)));
  }
}
