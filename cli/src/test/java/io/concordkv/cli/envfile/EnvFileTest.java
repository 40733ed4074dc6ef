package io.concordkv.cli.envfile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.member.config.ConfigException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class EnvFileTest {
  @TempDir private Path directory;

  private EnvFile read(String text, Charset charset) throws IOException {
    return EnvFile.read(
        Files.writeString(directory.resolve("config.env"), text, charset).toString());
  }

  private String value(String text) throws IOException {
    return value(read(text, StandardCharsets.UTF_8));
  }

  private static String value(EnvFile file) {
    assertThat(file.values()).containsOnlyKeys("SERVER_HOST");
    return file.values().values().iterator().next().text();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SERVER_HOST=a b",
        "SERVER_HOST = a b ",
        "\tserver_host\t=\ta b\t",
        "Server-Host=a b",
        "export SERVER_HOST=a b",
        "EXPORT  SERVER_HOST='a b'",
        "SERVER_HOST=\"a b\" # comment",
        "SERVER_HOST=a b # comment",
        "# first\r\n\r\nSERVER_HOST=a b\r\n",
        "SERVER_HOST=old\rSERVER_HOST=a b",
        "\uFEFFSERVER_HOST=a b",
        "SERVER_HOST=' a b '",
      })
  void a_line_may_be_written_in_several_ways(String text) throws IOException {
    assertThat(value(text)).isEqualTo("a b");
  }

  @Test
  void a_file_must_be_utf_8() {
    assertThatThrownBy(() -> read("SERVER_HOST=a", StandardCharsets.UTF_16))
        .hasMessageEndingWith("save it as UTF-8");
  }

  @Test
  void characters_within_a_value_stay() throws IOException {
    assertThat(value("SERVER_HOST=a#b=c'd")).isEqualTo("a#b=c'd");
    assertThat(value("SERVER_HOST='$HOME # `x`'")).isEqualTo("$HOME # `x`");
    assertThat(value("SERVER_HOST=")).isEmpty();
    assertThat(value("SERVER_HOST= # none")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SERVER_HOST",
        "touch /tmp/x",
        "SERVER_HOST: a",
        "SERVER_HOST=$(hostname)",
        "SERVER_HOST=`hostname`",
        "SERVER_HOST=\"$HOME/data\"",
        "set SERVER_HOST=a",
        "SERVER_HOST=\"a",
        "SERVER_HOST='a' b",
      })
  void other_lines_are_errors_with_their_number(String line) {
    assertThatThrownBy(() -> read("# first\n\n" + line + "\n", StandardCharsets.UTF_8))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("config.env, line 3: ");
  }
}
