package io.concordkv.cli.envfile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The values of `config.env` and `conf/config.yaml`, and their precedence.
final class LocalSettingsTest {
  @TempDir private Path home;

  private Optional<Path> file(String text) throws IOException {
    return Optional.of(Files.writeString(home.resolve("config.env"), text));
  }

  @Test
  void flags_take_precedence_over_variables_and_variables_over_the_file() throws IOException {
    var file = file("SERVER_NODE_COUNT=1\nSERVER_HOST=a\nSERVER_WAL_SUBDIR=b\n");
    var settings =
        LocalSettings.of(
            Map.of("node-count", "5"),
            Map.of("SERVER_NODE_COUNT", "3", "SERVER_HOST", "c", "SERVER_WAL_SUBDIR", ""),
            file);
    assertThat(settings.number(LocalSetting.SERVER_NODE_COUNT, 1, 9)).hasValue(5);
    assertThat(settings.text(LocalSetting.SERVER_HOST)).contains("c");
    assertThat(settings.text(LocalSetting.SERVER_WAL_SUBDIR)).contains("b");
  }

  @Test
  void a_wrong_value_is_reported_with_its_line_and_the_possible_values() throws IOException {
    for (var text : new String[] {"0", "10", "three", "1.5", "-1", "010", "3 nodes", "1,0"}) {
      var settings = LocalSettings.of(Map.of(), Map.of(), file("\nSERVER_NODE_COUNT=" + text));
      assertThatThrownBy(() -> settings.number(LocalSetting.SERVER_NODE_COUNT, 1, 9))
          .hasMessageContaining("config.env, line 2: SERVER_NODE_COUNT: \"" + text + "\" is not")
          .hasMessageContaining("from 1 to 9");
    }
  }

  @Test
  void an_unknown_setting_is_an_error_and_other_variables_are_notes() throws IOException {
    var typo = file("SERVER_NODE_CONT=3");
    assertThatThrownBy(() -> LocalSettings.of(Map.of(), Map.of(), typo))
        .hasMessageContaining("did you mean SERVER_NODE_COUNT?");
    assertThat(LocalSettings.of(Map.of(), Map.of(), file("PATH=/bin")).notes())
        .singleElement()
        .asString()
        .contains("line 1: PATH", "ignored");
  }

  @Test
  void only_a_setting_of_servers_in_the_file_describes_nodes() throws IOException {
    var variable = Map.of("SERVER_NODE_COUNT", "3");
    var clients = file("CLIENT_SERVERS=a:1\n# SERVER_NODE_COUNT=1\n");
    assertThat(LocalSettings.of(Map.of(), variable, clients).fileDescribesNodes()).isFalse();
    var servers = file("export server_node_count = 1\n");
    assertThat(LocalSettings.of(Map.of(), variable, servers).fileDescribesNodes()).isTrue();
  }

  @Test
  void relative_paths_of_the_file_start_at_its_directory() throws IOException {
    var settings = LocalSettings.of(Map.of(), Map.of(), file("SERVER_DATA_BASE_PATH=a b/c"));
    assertThat(settings.path(LocalSetting.SERVER_DATA_BASE_PATH)).contains(home.resolve("a b/c"));
    var ofUser = LocalSettings.of(Map.of("data-base-path", "~/data"), Map.of(), Optional.empty());
    assertThat(ofUser.path(LocalSetting.SERVER_DATA_BASE_PATH))
        .contains(Path.of(System.getProperty("user.home"), "data"));
  }

  @Test
  void the_command_line_finds_its_endpoints() throws IOException {
    var defaults = new ClientDefaults(Optional.of(home));
    assertThat(defaults.endpoints(Map.of())).isEmpty();
    Files.createDirectories(home.resolve("conf"));
    var yaml = home.resolve("conf/config.yaml");
    Files.writeString(yaml, "endpoints:\n- 127.0.0.1:1\n- 127.0.0.1:2\n");
    assertThat(defaults.endpoints(Map.of())).contains("127.0.0.1:1,127.0.0.1:2");
    Files.writeString(yaml, "endpoints: 127.0.0.1:1\n");
    assertThat(defaults.endpoints(Map.of())).contains("127.0.0.1:1");
    Files.writeString(yaml, "endpoint: 127.0.0.1:1\n");
    assertThatThrownBy(() -> defaults.endpoints(Map.of()))
        .hasMessageContaining("unknown key endpoint");
    var _ = file("CLIENT_SERVERS=127.0.0.1:3, 127.0.0.1:4");
    assertThat(defaults.endpoints(Map.of())).contains("127.0.0.1:3,127.0.0.1:4");
    assertThat(defaults.endpoints(Map.of("CLIENT_SERVERS", "127.0.0.1:5"))).contains("127.0.0.1:5");
  }

  @Test
  void the_history_has_a_directory_and_a_name() throws IOException {
    var defaults = new ClientDefaults(Optional.of(home));
    var usual = Optional.of(Path.of("/h/history"));
    assertThat(defaults.history(Map.of(), usual)).isEqualTo(usual);
    var _ = file("CLIENT_HISTORY_FILE=.kv");
    assertThat(defaults.history(Map.of(), usual)).contains(Path.of("/h/.kv"));
    assertThat(defaults.history(Map.of("CLIENT_HISTORY_DIR", "/d"), usual))
        .contains(Path.of("/d/.kv"));
    assertThat(defaults.history(Map.of("CLIENT_HISTORY_FILE", "/e/f"), usual))
        .contains(Path.of("/e/f"));
  }
}
