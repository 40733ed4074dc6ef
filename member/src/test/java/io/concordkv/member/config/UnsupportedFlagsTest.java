package io.concordkv.member.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.member.options.ServerOptions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Flags of etcd that this server does not have.
final class UnsupportedFlagsTest {
  private static List<String> notes(String... flags) {
    var settings = ServerSettings.of(List.of(flags), Map.of(), List.of("CONCORD_", "ETCD_"));
    var _ = ServerOptions.of(settings, "data");
    return settings.notes();
  }

  @ParameterizedTest
  @CsvSource({
    "--discovery-token=t, --discovery-endpoints",
    "--discovery-endpoints=http://a:1, --discovery-token",
    "--discovery-srv-name=x, --discovery-srv",
    "--enable-log-rotation, --log-outputs",
    "--log-format=xml, console",
    "--logger=capnslog, zap",
    "--proxy=on, v3 API",
    "--discovery=https://discovery.etcd.io/x, --initial-cluster",
    "--enable-v2, v3 API",
    "--experimental-enable-v2v3=/v2, v3 API",
    "--feature-gates=Nonsense=true, there is no feature gate",
    "--close-new-keyspaces=false, users or a tenant certificate",
    "--keyspace-listen-exclusive=0, --listen-client-urls",
    "--end-revoked-streams=false, grant the permissions",
    "--strict-detach=false, --standby-is-stopped",
    "--strict-peer-cluster=off, standby detach",
    "--tls-provider-fallback, reissue",
    "--proxy-from-env=false, NO_PROXY",
    "--strict-detach=ture, neither true nor false",
  })
  void a_missing_feature_is_refused_with_an_alternative(String flag, String advice) {
    assertThatThrownBy(() -> notes(flag))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(flag.substring(0, (flag + "=").indexOf('=')))
        .hasMessageContaining(advice);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--force-new-cluster=false",
        "--discovery-token=",
        "--discovery-endpoints=",
        "--discovery=",
        "--wal-dir=",
        "--enable-v2=false",
        "--auth-token=simple",
        "--cors=*",
        "--host-whitelist=*",
        "--metrics=basic",
        "--enable-distributed-tracing=false",
        "--enable-log-rotation=false",
        "--log-outputs=default",
        "--listen-metrics-urls=",
        "--auto-compaction-retention=0",
        "--client-cert-auth=false",
      })
  void a_value_that_leaves_the_feature_off_is_accepted(String flag) {
    assertThat(notes(flag)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--initial-advertise-peer-urls", "--listen-client-urls", "--discovery"})
  void an_error_shows_no_password_of_a_url(String flag) {
    assertThatThrownBy(() -> notes(flag + "=http://ann:secret@127.0.0.1:1/x"))
        .hasMessageContaining("http://127.0.0.1:1/x")
        .hasMessageNotContaining("secret");
  }

  @Test
  void tuning_flags_are_accepted_with_a_note() {
    assertThat(notes("--backend-batch-limit=5", "--unsafe-no-fsync"))
        .containsExactly(
            "--backend-batch-limit is accepted and has no effect here",
            "--unsafe-no-fsync is accepted and has no effect here: every write is synced");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--close-new-keyspaces",
        "--keyspace-listen-exclusive=true",
        "--end-revoked-streams=1",
        "--strict-detach",
        "--strict-peer-cluster=true",
        "--tls-provider-fallback=false",
        "--proxy-from-env=yes",
        "--experimental-enable-lease-checkpoint=false",
        "--enable-lease-checkpoint-persist"
      })
  void the_safety_switches_of_an_earlier_configuration_are_accepted_with_a_note(String flag) {
    assertThat(notes(flag)).singleElement().asString().contains("has no effect here: ");
  }

  /// The flags in the output of `etcd --help` 3.7.
  @ParameterizedTest
  @CsvSource({
    "wal-dir, ''",
    "snapshot-count, 10000",
    "initial-election-tick-advance, true",
    "listen-client-http-urls, ''",
    "max-snapshots, 5",
    "max-wals, 5",
    "memory-mlock, false",
    "quota-backend-bytes, 0",
    "backend-bbolt-freelist-type, map",
    "backend-batch-interval, 0s",
    "backend-batch-limit, 0",
    "max-txn-ops, 128",
    "max-request-bytes, 1572864",
    "max-concurrent-streams, 4294967295",
    "grpc-keepalive-min-time, 5s",
    "grpc-keepalive-interval, 2h",
    "grpc-keepalive-timeout, 20s",
    "socket-reuse-port, false",
    "socket-reuse-address, false",
    "enable-grpc-gateway, true",
    "raft-read-timeout, 5s",
    "raft-write-timeout, 5s",
    "feature-gates, ''",
    "discovery, ''",
    "discovery-token, ''",
    "discovery-endpoints, ''",
    "discovery-dial-timeout, 2s",
    "discovery-request-timeout, 5s",
    "discovery-keepalive-time, 2s",
    "discovery-keepalive-timeout, 6s",
    "discovery-insecure-transport, true",
    "discovery-insecure-skip-tls-verify, false",
    "discovery-cert, ''",
    "discovery-key, ''",
    "discovery-cacert, ''",
    "discovery-user, ''",
    "discovery-password, ''",
    "discovery-fallback, exit",
    "discovery-proxy, ''",
    "discovery-srv, ''",
    "discovery-srv-name, ''",
    "strict-reconfig-check, true",
    "pre-vote, true",
    "auto-compaction-retention, 0",
    "auto-compaction-mode, periodic",
    "v2-deprecation, write-only",
    "cert-file, ''",
    "client-cert-auth, false",
    "client-cert-file, ''",
    "client-key-file, ''",
    "client-crl-file, ''",
    "client-cert-allowed-hostname, ''",
    "trusted-ca-file, ''",
    "auto-tls, false",
    "peer-cert-file, ''",
    "peer-key-file, ''",
    "peer-client-cert-auth, false",
    "peer-client-cert-file, ''",
    "peer-client-key-file, ''",
    "peer-trusted-ca-file, ''",
    "peer-cert-allowed-cn, ''",
    "peer-cert-allowed-hostname, ''",
    "peer-auto-tls, false",
    "self-signed-cert-validity, 1",
    "peer-crl-file, ''",
    "cipher-suites, ''",
    "cors, *",
    "host-whitelist, *",
    "tls-min-version, TLS1.2",
    "tls-max-version, ''",
    "auth-token, simple",
    "bcrypt-cost, 10",
    "auth-token-ttl, 300",
    "enable-pprof, false",
    "metrics, basic",
    "listen-metrics-urls, ''",
    "logger, zap",
    "log-outputs, default",
    "log-level, info",
    "log-format, json",
    "enable-log-rotation, false",
    "log-rotation-config-json, '{\"maxsize\": 100}'",
    "warning-unary-request-duration, 300ms",
    "enable-distributed-tracing, false",
    "distributed-tracing-address, localhost:4317",
    "distributed-tracing-service-name, etcd",
    "distributed-tracing-instance-id, ''",
    "distributed-tracing-sampling-rate, 0",
    "corrupt-check-time, 0s",
    "compact-hash-check-time, 1m",
    "compaction-batch-limit, 1000",
    "peer-skip-client-san-verification, false",
    "watch-progress-notify-interval, 10m",
    "warning-apply-duration, 100ms",
    "bootstrap-defrag-threshold-megabytes, 0",
    "max-learners, 1",
    "compaction-sleep-interval, 10ms",
    "downgrade-check-time, 5s",
    "snapshot-catchup-entries, 5000",
    "force-new-cluster, false",
    "unsafe-no-fsync, false",
  })
  void every_flag_of_etcd_is_accepted_at_its_default(String flag, String value) {
    assertThat(notes("--" + flag + "=" + value)).hasSizeLessThan(2);
  }
}
