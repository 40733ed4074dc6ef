package io.concordkv.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PluginSettingsTest {
  private static PluginSettings with(String value) {
    return new PluginSettings(Map.of("name", value));
  }

  @Test
  void an_empty_value_counts_as_missing() {
    assertThat(with("a").required("name")).isEqualTo("a");
    assertThat(with("").text("name", "default")).isEqualTo("default");
    assertThatThrownBy(() -> with("").required("name")).hasMessage("the setting name is missing");
  }

  @Test
  void a_misspelled_name_is_rejected() {
    with("a").allowOnly("url", "name");
    assertThatThrownBy(() -> with("a").allowOnly("url"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("no setting name", "[url]");
  }

  @Test
  void a_switch_accepts_only_the_usual_words() {
    assertThat(List.of("true", " Yes", "ON")).allMatch(word -> with(word).isOn("name"));
    assertThat(List.of("", "false", "No", "off")).noneMatch(word -> with(word).isOn("name"));
    assertThatThrownBy(() -> with("ture").isOn("name")).hasMessageContaining("true or false");
  }

  @Test
  void an_unusable_file_of_authorities_is_rejected(@TempDir Path directory) throws IOException {
    Files.writeString(directory.resolve("empty"), "");
    Files.writeString(directory.resolve("text"), "no certificate");
    for (var file : List.of("empty", "text", "missing")) {
      assertThatThrownBy(() -> with(directory.resolve(file).toString()).trusting("name"))
          .hasMessageContaining("must name a PEM file");
    }
  }

  @Test
  void its_text_has_no_values() {
    assertThat(with("secret")).hasToString("[name]");
  }
}
