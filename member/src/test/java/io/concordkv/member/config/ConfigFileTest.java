package io.concordkv.member.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.member.options.ServerOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ConfigFileTest {
  @TempDir private Path directory;

  private Path file(String text, Charset charset) {
    try {
      return Files.writeString(directory.resolve("config.yaml"), text, charset);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path file(String text) {
    return file(text, StandardCharsets.UTF_8);
  }

  private ServerOptions concord(String text) {
    return ServerOptions.of(settings(text, false), "data");
  }

  private ServerOptions etcd(String text) {
    return ServerOptions.of(settings(text, true), "data");
  }

  private ServerSettings settings(String text, boolean fileAlone) {
    return ServerSettings.of(
        List.of("--config-file", file(text).toString()), Map.of(), List.of("ETCD_"), fileAlone);
  }

  @ParameterizedTest
  @CsvSource({
    "name:\tn1",
    "name: \t n1\t# of this member",
    "name\t: n1",
    "'name: \"n1\"\t'",
    "Name: n1",
    "'NAME: ''n1'''",
    "'{\"name\":\t\"n1\"}'",
    "'name: old\nname: n1'",
    "'x: &a n1\nname: *a'",
    "'x: &a {name: n1}\n<<: *a'",
    "'x: &a {name: n0}\n<<: [*a]\nname: n1'",
    "'---\nname: n1\n---\nname: n2'",
    "'# name\r\rname: n1\r'",
    "'name: |\n  n1\n'",
    "'\t\nname: n1\n\t# end'",
    "'\uFEFFname: n1\r\n'",
  })
  void a_key_is_found_in_every_form_that_etcd_reads(String text) {
    assertThat(etcd(text).name()).isEqualTo("n1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.10", "0x10", "010", "1_0", "no", "1e3", "2020-01-01", "a: b", "null"})
  void a_name_keeps_its_text(String name) {
    boolean quoted = name.equals("a: b") || name.equals("null");
    assertThat(concord("name: " + (quoted ? "'" + name + "'" : name)).name()).isEqualTo(name);
  }

  @ParameterizedTest
  @CsvSource({
    "no, false",
    "N, false",
    "off, false",
    "False, false",
    "yes, true",
    "On, true",
    "~, true",
  })
  void yaml_has_more_words_for_true_and_false(String word, boolean value) {
    assertThat(concord("strict-reconfig-check: " + word).node().members().strict())
        .isEqualTo(value);
  }

  @Test
  void a_file_must_be_utf_8() {
    var path = file("name: n1\r\n", StandardCharsets.UTF_16).toString();
    assertThatThrownBy(() -> ConfigFile.read(path, true)).hasMessageEndingWith("save it as UTF-8");
    assertThatThrownBy(() ->
            ConfigFile.read(file("name: \u00fc", StandardCharsets.ISO_8859_1).toString(), true))
        .hasMessageEndingWith("config.yaml: it is not UTF-8 text: save it as UTF-8");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "client-transport-security: {auto-tls: false}",
        "client-transport-security:",
        "peer-transport-security: {cert-file: '', key-file: ~, client-cert-auth: no}",
        "peer-transport-security: {allowed-cn: [], skip-client-san-verification: true}",
        "cipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256]",
        "tls-min-version: TLS1.2\ntls-max-version: TLS1.3",
        "self-signed-cert-validity: 5",
        "auto-tls: off",
      })
  void settings_that_leave_tls_off_are_accepted(String text) {
    assertThat(concord(text).name()).isEqualTo("default");
    assertThat(etcd(text).name()).isEqualTo("default");
  }

  /// The keys of the sample file in etcd's repository, and of older ones, with the values there.
  @Test
  void every_key_of_the_sample_file_of_etcd_is_accepted() {
    var sample =
        """
        name: 'default'
        data-dir:
        wal-dir:
        snapshot-count: 10000
        heartbeat-interval: 100
        election-timeout: 1000
        quota-backend-bytes: 0
        listen-peer-urls: http://localhost:2380
        listen-client-urls: http://localhost:2379
        max-snapshots: 5
        max-wals: 5
        cors:
        initial-advertise-peer-urls: http://localhost:2380
        advertise-client-urls: http://localhost:2379
        discovery:
        discovery-fallback: 'proxy'
        discovery-proxy:
        discovery-srv:
        initial-cluster:
        initial-cluster-token: 'etcd-cluster'
        initial-cluster-state: 'new'
        strict-reconfig-check: false
        enable-pprof: true
        proxy: 'off'
        proxy-failure-wait: 5000
        proxy-refresh-interval: 30000
        proxy-dial-timeout: 1000
        proxy-write-timeout: 5000
        proxy-read-timeout: 0
        client-transport-security:
          cert-file:
          key-file:
          client-cert-auth: false
          trusted-ca-file:
          auto-tls: false
        peer-transport-security:
          cert-file:
          key-file:
          client-cert-auth: false
          trusted-ca-file:
          auto-tls: false
        self-signed-cert-validity: 1
        debug: false
        log-package-levels:
        log-level: debug
        logger: zap
        log-outputs: [stderr]
        force-new-cluster: false
        auto-compaction-mode: periodic
        auto-compaction-retention: "1"
        cipher-suites: [
          TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
          TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
        ]
        tls-min-version: 'TLS1.2'
        tls-max-version: 'TLS1.3'
        socket-options: {reuse-port: false, reuse-address: false}
        """;
    for (var options : List.of(concord(sample.replace("data-dir:\n", "")), etcd(sample))) {
      assertThat(options.node().snapshotEntries()).isEqualTo(10_000);
      assertThat(options.node().members().strict()).isFalse();
      assertThat(options.dataDir()).isEqualTo("data");
    }
    assertThat(settings(sample, true).warnings()).isEmpty();
  }

  @Test
  void for_etcd_the_file_replaces_flags_and_variables() {
    var settings =
        ServerSettings.of(
            List.of("--name=flag", "--config-file=" + file("data-dir: file\n")),
            Map.of("ETCD_DATA_DIR", "variable", "ETCD_SNAPSHOT_COUNT", "7"),
            List.of("ETCD_"),
            true);
    var options = ServerOptions.of(settings, "{name}.etcd");
    assertThat(options.dataDir()).isEqualTo("file");
    assertThat(options.name()).isEqualTo("default");
    assertThat(options.node().snapshotEntries()).isEqualTo(100_000);
    assertThat(settings.warnings())
        .singleElement()
        .asString()
        .endsWith("so these are ignored: ETCD_DATA_DIR, ETCD_SNAPSHOT_COUNT, --name");
  }

  @Test
  void the_file_can_be_set_by_a_variable_and_a_flag_takes_precedence() throws IOException {
    var other = Files.writeString(directory.resolve("other.yaml"), "name: other\n").toString();
    var environment = Map.of("ETCD_CONFIG_FILE", other);
    var prefixes = List.of("ETCD_");
    var byVariable = ServerSettings.of(List.of(), environment, prefixes);
    assertThat(byVariable.text(ServerSetting.NAME)).isEqualTo("other");
    var flag = List.of("--config=" + file("name: n1"));
    assertThat(ServerSettings.of(flag, environment, prefixes).text(ServerSetting.NAME))
        .isEqualTo("n1");
  }

  @Test
  void an_unknown_key_is_an_error_and_for_etcd_a_warning() {
    assertThatThrownBy(() -> concord("data-dri: x\n"))
        .hasMessageContaining("unknown key data-dri in ")
        .hasMessageEndingWith("(did you mean data-dir?)");
    assertThat(settings("data_dir: x\n", true).warnings())
        .singleElement()
        .asString()
        .endsWith("is ignored (did you mean data-dir?)");
  }

  @Test
  void a_wildcard_in_a_file_is_advertised_as_the_address_of_the_machine() {
    var text = "listen-client-urls: http://0.0.0.0:2379";
    DefaultHost.find()
        .ifPresentOrElse(
            host ->
                assertThat(etcd(text).advertiseClient())
                    .containsExactly("http://" + host + ":2379"),
            () -> assertThatThrownBy(() -> etcd(text)).hasMessageContaining("is required"));
  }

  @Test
  void a_file_that_cannot_be_read_is_named_with_the_cause() {
    assertThatThrownBy(() -> ConfigFile.read("none.yaml", true))
        .hasMessage(
            "cannot read the configuration file none.yaml: there is no such file in "
                + Path.of("").toAbsolutePath());
    assertThatThrownBy(() -> ConfigFile.read(directory.toString(), true))
        .hasMessageEndingWith("it is a directory");
    assertThatThrownBy(
            () -> ConfigFile.read(file("#".repeat(ConfigText.MAX_BYTES + 1)).toString(), true))
        .hasMessageContaining("it is larger than");
  }

  @ParameterizedTest
  @CsvSource({
    "'[1, 2]', is not a list of key: value",
    "'just words', is not a list of key: value",
    "'name: a\nlog-outputs: [a', 'is not YAML: line 2'",
    "'client-transport-security:\n\tauto-tls: false', replace its tabs with spaces",
    "'name: {a: b}', must be one value or a list",
    "'log-outputs: &a [*a]', has a list of lists",
    "'<<: &a {<<: *a}', has a cycle of merged maps",
    "'client-transport-security: x', must be a map",
  })
  void an_invalid_file_is_refused(String text, String why) {
    assertThatThrownBy(() -> etcd(text)).hasMessageContaining(why);
  }

  @Test
  void an_empty_file_has_no_settings() {
    assertThat(etcd("").name()).isEqualTo("default");
    assertThat(etcd("# only a comment\n\n").name()).isEqualTo("default");
  }

  @Test
  void nanoseconds_are_read_under_the_former_name_of_a_key() {
    var options = etcd("experimental-watch-progress-notify-interval: 5000000000\n");
    assertThat(options.node().watch().progressInterval()).hasSeconds(5);
  }

  @Test
  void the_switch_for_the_v2_api_is_a_warning_in_a_file_and_in_a_variable() {
    assertThat(settings("enable-v2: true\n", true).warnings())
        .singleElement()
        .asString()
        .contains("there is no v2 API");
    var variable = ServerSettings.of(List.of(), Map.of("ETCD_ENABLE_V2", "true"), List.of("ETCD_"));
    assertThat(variable.warnings())
        .singleElement()
        .asString()
        .startsWith("ETCD_ENABLE_V2 is ignored");
  }
}
