package io.concordkv.base.json;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class JsonQuotingTest {
  @Test
  void only_the_necessary_characters_are_escaped_by_default() {
    assertThat(
            new JsonQuoting(_ -> false).append(new StringBuilder("a:"), "\"\\\n\r\t\b\f\0\37 /é"))
        .hasToString("a:\"\\\"\\\\\\n\\r\\t\\b\\f\\u0000\\u001f /é\"");
  }

  @Test
  void a_dialect_selects_hexadecimal_escapes() {
    assertThat(new JsonQuoting(c -> c == '\n' || c > '~').append(new StringBuilder(), "\n\t😀"))
        .hasToString("\"\\u000a\\t\\ud83d\\ude00\"");
  }
}
