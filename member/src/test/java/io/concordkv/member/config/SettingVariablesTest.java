package io.concordkv.member.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class SettingVariablesTest {
  private static SettingVariables read(String name, String value) {
    return SettingVariables.read(Map.of(name, value), List.of("CONCORD_", "ETCD_"));
  }

  @ParameterizedTest
  @CsvSource({
    "CONCORD_DATADIR, CONCORD_DATA_DIR",
    "CONCORD_DATA__DIR, CONCORD_DATA_DIR",
    "ETCD_LISTEN_CLIENT_URL, ETCD_LISTEN_CLIENT_URLS",
    "concord_data_dir, CONCORD_DATA_DIR",
    "Etcd_Name, ETCD_NAME",
  })
  void a_misspelt_variable_is_named_with_the_nearest_one(String wrong, String right) {
    var variables = read(wrong, "x");
    assertThat(variables.values()).isEmpty();
    assertThat(variables.warnings())
        .containsExactly(
            wrong + " is not a known variable and is ignored (did you mean " + right + "?)");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CONCORD_ENDPOINTS",
        "CONCORD_JAVA_OPTS",
        "CONCORD_SERVER_JAVA_OPTS",
        "ETCDCTL_API",
        "ETCD_SERVICE_HOST",
        "ETCD_SERVICE_PORT_CLIENT",
        "ETCD_PORT",
        "ETCD_PORT_2379_TCP_ADDR",
        "CONCORD_MAIN_SERVICE_PORT",
        "HOME",
      })
  void variables_of_other_programs_cause_no_warning(String name) {
    assertThat(read(name, "x")).isEqualTo(new SettingVariables(Map.of(), List.of()));
  }

  @Test
  void an_empty_variable_counts_as_absent() {
    assertThat(read("ETCD_NAME", "")).isEqualTo(new SettingVariables(Map.of(), List.of()));
    assertThat(read("ETCD_NAME", "\r").values()).isEmpty();
  }

  @Test
  void a_value_loses_its_line_end_but_keeps_quotes() {
    assertThat(read("ETCD_DATA_DIR", "/a b\r\n").values())
        .containsExactly(Map.entry("data-dir", new ServerSettings.Value("/a b", "ETCD_DATA_DIR")));
    var quoted = read("ETCD_DATA_DIR", "\"/data\"");
    assertThat(quoted.values())
        .containsExactly(
            Map.entry("data-dir", new ServerSettings.Value("\"/data\"", "ETCD_DATA_DIR")));
    assertThat(quoted.warnings())
        .containsExactly("the quotes in ETCD_DATA_DIR are part of the value");
  }

  @Test
  void the_warning_about_quotes_shows_no_secret() {
    assertThat(read("CONCORD_PEER_CLUSTER_USER", "'root:secret'").warnings())
        .singleElement()
        .asString()
        .doesNotContain("secret");
  }
}
