package io.concordkv.cli.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WordSplitterTest {
  @Test
  void quotes_count_at_the_start_of_a_word_only() {
    assertThat(WordSplitter.of("put  a 'b c'\t\"d \\\" e\" ''"))
        .containsExactly("put", "a", "b c", "d \" e", "");
    assertThat(WordSplitter.of("put j {\"a\":1} it's C:\\dir\\new \\"))
        .containsExactly("put", "j", "{\"a\":1}", "it's", "C:\\dir\\new", "\\");
    assertThat(WordSplitter.of("'a''b'\"c\"d")).containsExactly("a", "b", "c", "d");
    assertThat(WordSplitter.of("'a\\nb'")).containsExactly("a\\nb");
    assertThat(WordSplitter.of("   ")).isEmpty();
  }

  @Test
  void white_space_at_the_ends_of_a_line_does_not_count() {
    assertThat(WordSplitter.of("\u00a0 get a\u3000b \u2003\r")).containsExactly("get", "a\u3000b");
  }

  @Test
  void escapes_have_the_syntax_of_go() {
    assertThat(WordSplitter.of("\"\\a\\b\\f\\n\\r\\t\\v\\\\\\\"\""))
        .containsExactly("\007\b\f\n\r\t\013\\\"");
    assertThat(WordSplitter.of("\"\\x41\\102\\u00fc\\U0001F600\"")).containsExactly("ABü😀");
    assertThat(WordSplitter.of("\"\\xc3\\xbc \\xff\"")).containsExactly("ü \udcff");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\\d",
        "\\'",
        "\\x4",
        "\\xg0",
        "\\12",
        "\\400",
        "\\8",
        "\\u12",
        "\\ud800",
        "\\U00110000",
        "\\UFFFFFFFF",
        "\\ü",
        "\\\u0661\u0661\u0661"
      })
  void other_escapes_are_refused(String escape) {
    assertThatThrownBy(() -> WordSplitter.of("put k \"" + escape + "\""))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("unknown escape \\");
  }

  @ParameterizedTest
  @ValueSource(strings = {"put 'a", "put \"a", "put k \"", "put k \"\\\"", "put k 'a'b 'c"})
  void an_unclosed_quote_is_reported(String line) {
    assertThatThrownBy(() -> WordSplitter.of(line)).hasMessageContaining("is not closed");
  }
}
