package io.concordkv.cli.print;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class ResultOutputTest {
  private final ByteArrayOutputStream told = new ByteArrayOutputStream();
  private final PrintStream err = new PrintStream(told, true, StandardCharsets.UTF_8);

  private static ResultOutput failing(String reason) {
    return new ResultOutput(
        new OutputStream() {
          @Override
          public void write(int single) {}

          @Override
          public void flush() throws IOException {
            throw new IOException(reason);
          }
        });
  }

  @Test
  void a_closed_pipe_has_the_exit_code_of_its_signal_and_no_message() {
    assertThat(failing("Broken pipe").finish(0, err)).isEqualTo(141);
    assertThat(told.toString(StandardCharsets.UTF_8)).isEmpty();
  }

  @Test
  void another_failure_is_reported_with_its_reason() {
    assertThat(failing("No space left on device").finish(0, err)).isEqualTo(6);
    assertThat(told.toString(StandardCharsets.UTF_8))
        .isEqualToIgnoringNewLines("Error: cannot write the result: No space left on device");
  }

  @Test
  void the_first_failure_of_a_command_counts() {
    assertThat(failing("No space left on device").finish(2, err)).isEqualTo(2);
    assertThat(told.toString(StandardCharsets.UTF_8)).isEmpty();
  }
}
