package io.concordkv.cli.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.member.text.ByteText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class ByteTextTest {
  @Test
  void valid_text_is_unchanged() {
    var text = "a\0ü€😀\ufffd\n";
    assertThat(ByteText.decode(text.getBytes(StandardCharsets.UTF_8))).isEqualTo(text);
    assertThat(ByteText.encode(text).toStringUtf8()).isEqualTo(text);
  }

  @Test
  void every_byte_survives_a_round_trip() {
    var random = new Random(1);
    for (var i = 0; i < 20_000; i++) {
      var bytes = new byte[random.nextInt(9)];
      random.nextBytes(bytes);
      // Many lead bytes, so that characters are truncated at each position.
      for (var at = 0; at < bytes.length; at++) {
        bytes[at] |= (byte) (random.nextBoolean() ? 0xc0 : 0);
      }
      assertThat(ByteText.encode(ByteText.decode(bytes)).toByteArray()).isEqualTo(bytes);
    }
  }

  @Test
  void lines_keep_their_bytes_and_lose_their_ends() throws IOException {
    var text = "one\r\n\ntwo \r x\n" + "ü".repeat(9000) + "\nlast";
    assertThat(lines(text.getBytes(StandardCharsets.UTF_8)))
        .containsExactly("one", "", "two \r x", "ü".repeat(9000), "last");
    assertThat(lines(new byte[] {-1, '\n'})).containsExactly("\udcff");
    assertThat(lines(new byte[0])).isEmpty();
  }

  private static List<String> lines(byte[] bytes) throws IOException {
    var input = new InputLines(new ByteArrayInputStream(bytes));
    var lines = new ArrayList<String>();
    for (var line = input.next(); line != null; line = input.next()) {
      lines.add(line);
    }
    return lines;
  }

  @Test
  void arguments_are_taken_from_the_command_line_of_the_process() {
    var original = "java\0-cp\0x\0put\0ü\0\0".getBytes(StandardCharsets.UTF_8);
    for (var charset : List.of(StandardCharsets.US_ASCII, StandardCharsets.UTF_8)) {
      assertThat(restored(List.of("put", "ü", ""), original, charset))
          .containsExactly("put", "ü", "");
    }
    var invalid = new byte[] {'a', 0, -1, 0};
    assertThat(restored(List.of("\udcff"), invalid, StandardCharsets.UTF_8))
        .containsExactly("\udcff");
  }

  private static List<String> restored(List<String> exact, byte[] original, Charset charset) {
    var decoded =
        exact.stream()
            .map(argument -> new String(ByteText.encode(argument).toByteArray(), charset))
            .toList();
    return ProgramArguments.restored(decoded, original, charset);
  }

  @Test
  void an_argument_whose_bytes_are_lost_is_refused() {
    var lost = List.of("put", "\ufffd");
    assertThatThrownBy(() -> ProgramArguments.restored(lost, new byte[0], StandardCharsets.UTF_8))
        .hasMessageContaining("not UTF-8");
    assertThat(ProgramArguments.restored(List.of("put", "ü"), new byte[0], StandardCharsets.UTF_8))
        .containsExactly("put", "ü");
  }
}
