package io.concordkv.member.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.edge.wire.SettingValue;
import io.concordkv.edge.wire.SettingValue.Origin;
import io.concordkv.edge.wire.SlowCallRules;
import io.concordkv.member.options.ListenUrl;
import io.concordkv.member.options.LogOptions;
import io.concordkv.member.options.LogRotation;
import io.concordkv.member.options.PeerWire;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.node.api.ComparisonRules;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.server.ConnectionRules;
import io.concordkv.txn.DeadlockRule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ServerSettingsTest {
  private static final List<String> PREFIXES = List.of("CONCORD_", "ETCD_");

  private static ServerOptions options(Map<String, String> environment, String... flags) {
    return ServerOptions.of(ServerSettings.of(List.of(flags), environment, PREFIXES), "data");
  }

  private static ServerOptions options(String... flags) {
    return options(Map.of(), flags);
  }

  @Test
  void without_any_setting_it_is_a_single_node() {
    var options = options();
    assertThat(options.name()).isEqualTo("default");
    assertThat(options.dataDir()).isEqualTo("data");
    assertThat(options.listenClient()).containsExactly(new ListenUrl("http", "127.0.0.1", 2379));
    assertThat(options.initialCluster())
        .isEqualTo(Map.of("default", List.of("http://127.0.0.1:2380")));
    assertThat(options.node().electionTimeout().toMillis()).isEqualTo(1000);
    assertThat(options.peerWire()).isEqualTo(PeerWire.TCP);
  }

  @Test
  void the_console_needs_the_gateway_and_is_off_for_the_stand_in_for_etcd() {
    assertThat(options().server().httpRules().console()).isTrue();
    assertThat(options("--enable-console=false").server().httpRules().console()).isFalse();
    assertThat(options("--enable-grpc-gateway=false").server().httpRules().console()).isFalse();
    for (var flags : List.of(List.<String>of(), List.of("--enable-console"))) {
      var etcd = ServerOptions.of(ServerSettings.of(flags, Map.of(), PREFIXES, true), "data");
      assertThat(etcd.server().httpRules().console()).isEqualTo(!flags.isEmpty());
    }
  }

  @Test
  void flags_are_accepted_in_every_form_and_the_last_one_counts() {
    assertThat(options("--name=a", "--name", "b", "-name", "c").name()).isEqualTo("c");
    assertThat(options("-name=d").name()).isEqualTo("d");
  }

  @ParameterizedTest
  @ValueSource(strings = {"keyspace-listen", "backup-target"})
  void repeated_lists_of_named_items_add_up(String name) {
    var flags =
        List.of(
            "--" + name + "=old=0", "--" + name + "=", "--" + name, "a=1,b=0", "-" + name + "=b=2");

    assertThat(GoFlags.parse(flags)).isEqualTo(Map.of(name, "a=1,b=2"));
    assertThat(CommandWords.ofServer(flags).flags()).isEqualTo(Map.of(name, "a=1,b=2"));
  }

  @Test
  void flags_precede_variables_and_variables_precede_the_file(@TempDir Path directory)
      throws IOException {
    var file = directory.resolve("config.yaml");
    Files.writeString(
        file, "name: file\ndata-dir: file\nsnapshot-count: 7\ninitial-cluster-token: file\n");
    var environment =
        Map.of(
            "ETCD_NAME", "etcd",
            "CONCORD_DATA_DIR", "own",
            "ETCD_DATA_DIR", "etcd",
            "ETCD_INITIAL_CLUSTER_TOKEN", "etcd");
    var options = options(environment, "--config=" + file, "--name=flag");
    assertThat(options.name()).isEqualTo("flag");
    assertThat(options.dataDir()).isEqualTo("own");
    assertThat(options.token()).isEqualTo("etcd");
    assertThat(options.node().snapshotEntries()).isEqualTo(7);
    assertThat(options.node().catchUpEntries()).isEqualTo(5000);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"data-dir", "config-file", "encryption-key-file", "encryption-key-command"})
  void an_empty_value_selects_neither_other_data_nor_plaintext(String key) {
    var variable = "CONCORD_" + key.toUpperCase(Locale.ROOT).replace('-', '_');
    assertThatThrownBy(() -> options(Map.of(variable, "")))
        .hasMessageStartingWith(variable + " is empty");
    assertThatThrownBy(() -> options(Map.of(), "--" + key + "="))
        .hasMessageStartingWith("--" + key + " is empty");
    var likeEtcd = ServerSettings.of(List.of("--" + key + "="), Map.of(), List.of("ETCD_"), true);
    assertThat(likeEtcd.given(ServerSetting.of(key).orElseThrow())).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "data-dir:, is empty",
    "data-dir: a;Data-Dir: b, twice",
    "name: a;---;data-dir: b, second document"
  })
  void a_file_that_could_select_other_data_is_refused(
      String lines, String cause, @TempDir Path directory) throws IOException {
    var file = Files.writeString(directory.resolve("config.yaml"), lines.replace(';', '\n'));
    assertThatThrownBy(() -> options(Map.of(), "--config=" + file)).hasMessageContaining(cause);
  }

  @Test
  void the_server_gets_all_values_with_their_origins_but_no_secret(@TempDir Path directory)
      throws IOException {
    var file = directory.resolve("config.yaml");
    Files.writeString(file, "experimental-max-learners: 2\ndiscovery-password: secret\n");
    var environment = Map.of("ETCD_DATA_DIR", "a in b", "CONCORD_DISCOVERY_USER", "app:secret");
    var settings =
        options(environment, "--config=" + file, "--name=a", "--encryption-key-command=echo secret")
            .server()
            .settings();

    assertThat(settings)
        .hasSameSizeAs(ServerSetting.values())
        .contains(
            new SettingValue("name", "a", Origin.FLAG, "--name"),
            new SettingValue("data-dir", "a in b", Origin.VARIABLE, "ETCD_DATA_DIR"),
            new SettingValue("max-learners", "2", Origin.FILE, file.toString()),
            new SettingValue("max-txn-ops", "128", Origin.DEFAULT, ""),
            new SettingValue("discovery-password", "(hidden)", Origin.FILE, file.toString()))
        .noneMatch(setting -> setting.value().contains("secret"));
  }

  @Test
  void every_switch_is_on_without_a_value() {
    for (var setting : ServerSetting.values()) {
      if (List.of("true", "false").contains(setting.otherwise())) {
        var settings =
            ServerSettings.of(List.of("--" + setting.key(), "--name=a"), Map.of(), PREFIXES);
        assertThat(settings.text(setting)).as(setting.key()).isEqualTo("true");
      }
    }
    assertThatThrownBy(() -> GoFlags.parse(List.of("--audit-log-required", "false")))
        .hasMessageContainingAll(
            "unexpected argument \"false\"", "as in --audit-log-required=false");
  }

  @Test
  void the_peer_transport_is_tcp_or_grpc() {
    assertThat(options("--peer-transport=grpc").peerWire()).isEqualTo(PeerWire.GRPC);
    assertThat(options(Map.of("CONCORD_PEER_TRANSPORT", "grpc")).peerWire())
        .isEqualTo(PeerWire.GRPC);
    assertThatThrownBy(() -> options("--peer-transport=udp"))
        .hasMessage("--peer-transport must be tcp or grpc");
  }

  @Test
  void settings_without_effect_are_accepted_with_a_note() {
    var settings =
        ServerSettings.of(
            List.of("--max-wals=5", "--pre-vote", "--experimental-compaction-batch-limit", "3"),
            Map.of(),
            PREFIXES);
    assertThat(settings.notes())
        .containsExactly(
            "--max-wals is accepted and has no effect here",
            "--pre-vote is accepted and has no effect here: pre-vote is always on",
            "--experimental-compaction-batch-limit is accepted and has no effect here");
  }

  @Test
  void the_retention_has_the_formats_of_etcd() {
    assertThat(options().node().background().retention()).isEqualTo(new HistoryRetention.All());
    assertThat(options("--auto-compaction-retention=5m").node().background().retention())
        .isEqualTo(new HistoryRetention.Period(Duration.ofMinutes(5)));
    assertThat(options("--auto-compaction-retention=24").node().background().retention())
        .isEqualTo(new HistoryRetention.Period(Duration.ofHours(24)));
    assertThat(options("--auto-compaction-retention=0h").node().background().retention())
        .isEqualTo(new HistoryRetention.All());
    var mode = "--auto-compaction-mode=revision";
    assertThat(options(mode, "--auto-compaction-retention=1000").node().background().retention())
        .isEqualTo(HistoryRetention.Revisions.withDefaultInterval(1000));
    assertThat(options(mode).node().background().retention()).isEqualTo(new HistoryRetention.All());
    assertThatThrownBy(() -> options(mode, "--auto-compaction-retention=5m"))
        .hasMessageContaining("is not a number");
    assertThatThrownBy(() -> options("--auto-compaction-retention=-1"))
        .hasMessageContaining("is not a time with a unit");
    assertThatThrownBy(() -> options("--auto-compaction-retention=9223372036854775807"))
        .hasMessageContaining("is not a number from 0 to 2562047");
    assertThatThrownBy(() -> options("--auto-compaction-mode=hourly"))
        .hasMessage(
            "unknown auto-compaction-mode \"hourly\": --auto-compaction-mode must be periodic or"
                + " revision");
  }

  @Test
  void members_compare_their_data_with_the_flags_or_the_feature_gates_of_etcd() {
    var minute = Duration.ofMinutes(1);
    assertThat(options().node().background().comparison()).isEqualTo(ComparisonRules.NONE);
    assertThat(options("--corrupt-check-time=5m").node().background().comparison())
        .isEqualTo(new ComparisonRules(false, Duration.ofMinutes(5), Duration.ZERO));
    assertThat(options("--feature-gates=InitialCorruptCheck=true,CompactHashCheck=true"))
        .extracting(options -> options.node().background().comparison())
        .isEqualTo(new ComparisonRules(true, Duration.ZERO, minute));
    assertThat(
            options("--experimental-initial-corrupt-check")
                .node()
                .background()
                .comparison()
                .atStart())
        .isTrue();
    assertThat(
            options("--experimental-compact-hash-check-enabled").node().background().comparison())
        .isEqualTo(new ComparisonRules(false, Duration.ZERO, minute));
  }

  @Test
  void connection_limits_are_settings() {
    assertThat(options().server().connections()).isEqualTo(ConnectionRules.DEFAULT);
    assertThat(options().node().watch().progressInterval()).isEqualTo(Duration.ofMinutes(10));
    var chosen =
        options(
            "--max-concurrent-streams=7",
            "--grpc-keepalive-min-time=1s",
            "--grpc-keepalive-interval=0",
            "--grpc-keepalive-timeout=3s",
            "--experimental-watch-progress-notify-interval=5s");
    assertThat(chosen.server().connections())
        .isEqualTo(
            new ConnectionRules(7, Duration.ofSeconds(1), Duration.ZERO, Duration.ofSeconds(3)));
    assertThat(chosen.node().watch().progressInterval()).isEqualTo(Duration.ofSeconds(5));
    assertThat(options("--watch-progress-notify-interval=1ns").node().watch().progressInterval())
        .isEqualTo(Duration.ofMillis(100));
  }

  @Test
  void metrics_have_addresses_of_their_own() {
    assertThat(options().listenHttp()).isEmpty();
    assertThat(
            options(
                    "--listen-metrics-urls=http://127.0.0.1:1,http://127.0.0.1:2",
                    "--listen-client-http-urls=http://127.0.0.1:2")
                .listenHttp())
        .containsExactly(
            new ListenUrl("http", "127.0.0.1", 1), new ListenUrl("http", "127.0.0.1", 2));
  }

  @Test
  void the_log_goes_to_standard_error_or_output() {
    assertThat(options().logging())
        .isEqualTo(
            new LogOptions(
                LogOptions.Level.INFO, false, false, true, List.of(), null, SlowCallRules.DEFAULT));
    assertThat(options("--log-outputs=stdout", "--log-level=warn", "--log-format=json").logging())
        .isEqualTo(
            new LogOptions(
                LogOptions.Level.WARN, true, true, false, List.of(), null, SlowCallRules.DEFAULT));
    assertThatThrownBy(() -> options("--log-level=loud")).hasMessageContaining("is not a level");
  }

  @Test
  void a_log_file_can_be_rotated() {
    var rotated =
        options(
                "--log-outputs=etcd.log",
                "--enable-log-rotation",
                "--log-rotation-config-json={\"maxsize\": 5, \"MaxBackups\": 2, \"compress\":"
                    + " true}")
            .logging();
    assertThat(rotated.files()).containsExactly("etcd.log");
    assertThat(rotated.rotation()).isEqualTo(new LogRotation(5, 0, 2, false, true));
    assertThatThrownBy(() ->
            options(
                "--log-outputs=etcd.log", "--enable-log-rotation", "--log-rotation-config-json={"))
        .hasMessageContaining("maxsize");
  }

  @Test
  void limits_of_member_changes_are_settings() {
    assertThat(options().node().members().strict()).isTrue();
    assertThat(options().node().members().maxLearners()).isEqualTo(1);
    var loose = options("--strict-reconfig-check=false", "--experimental-max-learners", "3");
    assertThat(loose.node().members().strict()).isFalse();
    assertThat(loose.node().members().maxLearners()).isEqualTo(3);
    assertThatThrownBy(() -> options("--strict-reconfig-check=perhaps"))
        .hasMessageContaining("neither true nor false");
  }

  @Test
  void deadlocks_are_prevented_or_detected() {
    assertThat(options().node().leaders().deadlocks()).isEqualTo(DeadlockRule.PREVENT);
    assertThat(options("--deadlocks=detect").node().leaders().deadlocks())
        .isEqualTo(DeadlockRule.DETECT);
    assertThatThrownBy(() -> options("--deadlocks=ignore"))
        .hasMessage("--deadlocks must be prevent or detect");
  }

  @Test
  void priority_and_lease_drift_are_bounded_settings() {
    assertThat(options().node().leaders().leaseDriftPercent()).isZero();
    assertThat(options().node().leaders().priority()).isEqualTo(10);
    assertThat(options().node().members().promotionMargin()).isZero();
    var chosen =
        options(
            "--leader-lease-drift=5", "--election-priority=3", "--learner-promotion-margin=1000");
    assertThat(chosen.node().leaders().leaseDriftPercent()).isEqualTo(5);
    assertThat(chosen.node().leaders().priority()).isEqualTo(3);
    assertThat(chosen.node().members().promotionMargin()).isEqualTo(1000);
    assertThatThrownBy(() -> options("--leader-lease-drift=51"))
        .hasMessage("--leader-lease-drift: \"51\" is not a number from 0 to 50");
    assertThatThrownBy(() -> options("--election-priority=11")).hasMessageContaining("0 to 10");
    assertThatThrownBy(() -> options(Map.of("CONCORD_LEARNER_PROMOTION_MARGIN", "-1")))
        .hasMessageContaining("CONCORD_LEARNER_PROMOTION_MARGIN: \"-1\"");
  }

  @Test
  void errors_name_the_origin_of_a_setting() {
    assertThatThrownBy(() -> options("--nmae=x")).hasMessageContaining("did you mean --name?");
    assertThatThrownBy(() -> options("--name")).hasMessageContaining("--name needs a value");
    assertThatThrownBy(() -> options("start")).hasMessageContaining("unexpected argument");
    assertThatThrownBy(() -> options(Map.of("ETCD_SNAPSHOT_COUNT", "many")))
        .hasMessageContaining("ETCD_SNAPSHOT_COUNT: \"many\" is not a number");
    assertThatThrownBy(() -> options("--listen-client-urls=127.0.0.1:2379"))
        .hasMessageContaining("http://");
    assertThatThrownBy(() -> options("--heartbeat-interval=500"))
        .hasMessageContaining("at least five times");
    assertThatThrownBy(() -> options("--initial-cluster=n2=http://127.0.0.1:1"))
        .hasMessageContaining("does not name this member, \"default\"");
    assertThatThrownBy(() ->
            options(
                "--initial-cluster=default=http://127.0.0.1:1",
                "--initial-advertise-peer-urls=http://127.0.0.1:2"))
        .hasMessageContaining("--initial-advertise-peer-urls says");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a=http://h:1,b=http://h:1",
        "a=http://h:1,b=HTTP://H:01/",
        "a=http://h:1, b = http://h.:1 ",
        "a=http://h:1,a=http://h:1",
        "a=http://[::1]:1,b=http://[0:0:0:0:0:0:0:1]:1",
        "b=http://x:1,a=http://h:1,c=http://x:1",
      })
  void two_members_with_one_address_are_refused(String cluster) {
    assertThatThrownBy(() -> options("--name=a", "--initial-cluster=" + cluster))
        .hasMessageStartingWith("--initial-cluster has duplicate url http");
    assertThatThrownBy(() -> options(Map.of("ETCD_NAME", "a", "ETCD_INITIAL_CLUSTER", cluster)))
        .hasMessageStartingWith("ETCD_INITIAL_CLUSTER has duplicate url http");
  }

  @Test
  void two_nodes_with_one_name_are_refused() {
    var twice = "--initial-cluster=a=http://127.0.0.1:1,a=http://127.0.0.1:2,c=http://127.0.0.1:3";
    assertThatThrownBy(() -> options("--name=a", twice, "--listen-peer-urls=http://127.0.0.1:1"))
        .hasMessageContaining("gives the name a to http://127.0.0.1:1 and http://127.0.0.1:2");
    var both = "http://127.0.0.1:2,http://127.0.0.1:1";
    assertThat(options("--name=a", twice, "--listen-peer-urls=" + both).initialCluster())
        .containsEntry("a", List.of("http://127.0.0.1:1", "http://127.0.0.1:2"));
    assertThat(options("--name=a", twice, "--initial-advertise-peer-urls=" + both).name())
        .isEqualTo("a");

    var cluster = "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2";
    assertThatThrownBy(() -> options("--name=a", cluster, "--listen-peer-urls=http://127.0.0.1:2"))
        .hasMessage(
            "this member is named a, but listens at http://127.0.0.1:2, which is the address of b"
                + " in --initial-cluster");
    assertThat(options("--name=a", cluster, "--listen-peer-urls=http://0.0.0.0:2").name())
        .isEqualTo("a");
  }

  @ParameterizedTest
  @ValueSource(strings = {"http://stack_etcd_1:1", "http://[fe80::1%25eth0]:1", "http://_a.b:1"})
  void every_host_name_is_accepted_in_every_url(String url) {
    for (var flag : List.of("listen-client", "listen-peer", "advertise-client")) {
      assertThat(options("--" + flag + "-urls=" + url).name()).isEqualTo("default");
    }
    assertThat(options("--initial-advertise-peer-urls=" + url).initialCluster())
        .isEqualTo(Map.of("default", List.of(url)));
    assertThat(options("--initial-cluster=default=" + url).initialCluster())
        .isEqualTo(Map.of("default", List.of(url)));
  }

  @Test
  void an_unreachable_address_is_not_advertised() {
    assertThatThrownBy(() -> options("--listen-client-urls=http://0.0.0.0:2379"))
        .hasMessageContaining("--advertise-client-urls is required, as http://HOST:2379");
    assertThatThrownBy(() ->
            options(Map.of("ETCD_LISTEN_CLIENT_URLS", "http://[::]:2379,http://127.0.0.1:2379")))
        .hasMessageStartingWith("ETCD_LISTEN_CLIENT_URLS is every address");
    var told = "--advertise-client-urls=http://a:1";
    assertThat(options("--listen-client-urls=http://0.0.0.0:2379", told).advertiseClient())
        .containsExactly("http://a:1");
    assertThat(options("--listen-client-urls=http://0.0.0.0:1,http://a:1").advertiseClient())
        .containsExactly("http://a:1");
    assertThat(options("--listen-client-urls=http://127.0.0.1:1").advertiseClient())
        .containsExactly("http://127.0.0.1:1");
  }

  @ParameterizedTest
  @CsvSource({
    "10_000, 10000",
    "0x80000000, 2147483648",
    "010, 8",
    "0o10, 8",
    "0b11, 3",
    "1e3, 1000",
    "5.0, 5",
    "+5, 5",
    "' 7 ', 7",
    "08, 8",
  })
  void numbers_have_the_formats_of_etcd(String text, long number) {
    assertThat(options("--snapshot-count=" + text).node().snapshotEntries()).isEqualTo(number);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"1.5", "0x", "1e999999999", "9223372036854775808", "five", "--1", "5_", "."})
  void other_texts_are_refused_as_numbers(String text) {
    assertThatThrownBy(() -> options("--snapshot-count=" + text))
        .hasMessageContaining("is not a number from");
  }

  @Test
  void zero_and_very_large_limits_are_accepted_as_in_etcd() {
    var options =
        options(
            "--snapshot-count=0",
            "--max-learners=0",
            "--max-request-bytes=10737418240",
            "--max-txn-ops=2147483647");
    assertThat(options.node().snapshotEntries()).isEqualTo(100_000);
    assertThat(options.node().members().maxLearners()).isZero();
    assertThat(options.requests().maxBytes()).isEqualTo(Integer.MAX_VALUE);
    assertThat(options.requests().maxTxnOperations()).isEqualTo(1 << 20);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a=http://10.0.0.1:2380", "b=http://10.0.0.2:2380", "a="})
  void an_outdated_list_of_members_is_a_warning_if_there_is_data(String list) {
    var flags =
        List.of(
            "--name=a",
            "--initial-advertise-peer-urls=http://10.0.0.9:2380",
            "--initial-cluster=" + list);
    var settings = ServerSettings.of(flags, Map.of(), PREFIXES);
    assertThatThrownBy(() -> ServerOptions.of(settings, "data"))
        .isInstanceOf(ConfigException.class);

    assertThat(ServerOptions.of(settings, "data", "data"::equals).initialCluster())
        .isEqualTo(Map.of("a", List.of("http://10.0.0.9:2380")));
    assertThat(settings.warnings()).singleElement().asString().contains("It is ignored");
  }
}
