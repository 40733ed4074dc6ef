package io.concordkv.base.real;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringReader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CommandRedactionTest {
  private static String shown(String command, String errors) throws IOException {
    var out = new StringBuilder();
    new CommandRedaction(command).copy(new StringReader(errors), out);
    return out.toString();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          "echo hunter2"          | sh: 1: echo hunter2: not found | sh: 1: *** *** not found
          vault kv get -t=hunter2 | 403 for target /?t%3Dhunter2   | 403 for target ***
          tool a'b'c              | bad token abc, try again       | bad token *** try again
          tool '!@#%&'            | bad token [!@#%&]              | bad token ***
          """)
  void only_words_that_quote_the_command_are_masked(String command, String errors, String expected)
      throws IOException {
    assertThat(shown(command, errors)).isEqualTo(expected + "\n");
  }

  @Test
  void a_word_that_is_too_long_to_check_is_masked() throws IOException {
    assertThat(shown("tool hunter2", "x".repeat(4094) + "hunter2 failed\n"))
        .isEqualTo("*** failed\n");
  }
}
