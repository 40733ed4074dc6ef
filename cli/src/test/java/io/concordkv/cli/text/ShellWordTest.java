package io.concordkv.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ShellWordTest {
  @Test
  void usual_paths_stay_as_they_are() {
    assertThat(ShellWord.of("/opt/concordkv-0.1/bin/concord"))
        .isEqualTo("/opt/concordkv-0.1/bin/concord");
    assertThat(ShellWord.of("/home/jörg/bin")).isEqualTo("/home/jörg/bin");
  }

  @ValueSource(strings = {"", "my programs", "it's", "$HOME", "a;b", "`x`", "\"", "a\\b", "~", "*"})
  @ParameterizedTest
  void a_shell_reads_the_same_text(String text) throws Exception {
    var shell = new ProcessBuilder("sh", "-c", "printf %s " + ShellWord.of(text)).start();
    shell.getOutputStream().close();
    assertThat(shell.getInputStream()).asString(StandardCharsets.UTF_8).isEqualTo(text);
    assertThat(shell.waitFor()).isZero();
  }
}
