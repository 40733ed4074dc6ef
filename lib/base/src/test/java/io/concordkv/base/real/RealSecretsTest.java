package io.concordkv.base.real;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RealSecretsTest {
  @TempDir private Path directory;

  @Test
  void a_byte_order_mark_is_no_part_of_the_keys() throws IOException {
    var file = Files.writeString(directory.resolve("keys"), "\uFEFFone:secret");
    assertThat(RealSecrets.ofFile(file)).isEqualTo("one:secret");
    assertThat(RealSecrets.ofCommand("cat '" + file + "'")).isEqualTo("one:secret");
  }

  @Test
  void keys_in_another_encoding_are_refused_without_showing_them() throws IOException {
    var file = Files.writeString(directory.resolve("keys"), "one:hidden", StandardCharsets.UTF_16);
    assertThatThrownBy(() -> RealSecrets.ofFile(file))
        .hasMessageContaining("save it as UTF-8")
        .hasMessageNotContaining("hidden");
  }
}
