package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.edge.metrics.MemberMetrics;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.server.recorded.HttpConversation;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The content of `/metrics`.
final class MetricsIT {
  /// The metrics of etcd's dashboard and alert rules that a cluster of one member has.
  private static final List<String> EXPECTED =
      List.of(
          "etcd_server_has_leader",
          "etcd_server_leader_changes_seen_total",
          "etcd_server_proposals_committed_total",
          "etcd_server_proposals_applied_total",
          "etcd_server_proposals_pending",
          "etcd_server_proposals_failed_total",
          "etcd_server_quota_backend_bytes",
          "etcd_mvcc_db_total_size_in_bytes",
          "etcd_mvcc_db_total_size_in_use_in_bytes",
          "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.001\"}",
          "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"8.192\"}",
          "etcd_disk_backend_commit_duration_seconds_bucket{le=\"+Inf\"}",
          "etcd_network_client_grpc_received_bytes_total",
          "etcd_network_client_grpc_sent_bytes_total",
          "process_resident_memory_bytes",
          "process_cpu_seconds_total",
          "process_open_fds");

  private static final String PUTS =
      "grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"";

  @TempDir Path directory;

  @Test
  void the_metrics_of_the_dashboard_follow_the_load() throws IOException {
    var metrics = new MemberMetrics();
    var rules =
        new HttpRules(List.of(), List.of(), true, false, true, metrics, List.of(), false, Set.of());
    try (var server =
        LiveServer.open(directory, NodeConfig.DEFAULT, config -> config.httpRules(rules))) {
      var before = scrape(server);
      assertThat(before).containsKeys(EXPECTED.toArray(String[]::new));
      assertThat(before).containsEntry("etcd_server_has_leader", 1.0);
      assertThat(before).containsEntry("etcd_server_leader_changes_seen_total", 1.0);
      for (int i = 0; i < 3; i++) {
        put(server, "{\"key\":\"YQ==\"}", 200);
      }
      put(server, "{}", 400);
      var after = scrape(server);
      assertThat(after)
          .containsEntry("grpc_server_started_total{" + PUTS + "}", 4.0)
          .containsEntry("grpc_server_handled_total{grpc_code=\"OK\"," + PUTS + "}", 3.0)
          .containsEntry(
              "grpc_server_handled_total{grpc_code=\"InvalidArgument\"," + PUTS + "}", 1.0)
          .containsEntry("grpc_server_handling_seconds_count{" + PUTS + "}", 4.0);
      for (var name :
          List.of(
              "etcd_server_proposals_applied_total",
              "etcd_disk_wal_fsync_duration_seconds_count",
              "etcd_network_client_grpc_received_bytes_total")) {
        assertThat(after.get(name)).as(name).isGreaterThan(before.get(name));
      }
    }
  }

  @Test
  @Timeout(120)
  void operations_watches_and_leases_are_counted() throws IOException {
    var rules =
        new HttpRules(
            List.of(),
            List.of(),
            true,
            false,
            false,
            new MemberMetrics(),
            List.of(),
            false,
            Set.of());
    var create = "{\"create_request\":{\"key\":\"YQ==\"}}".getBytes(StandardCharsets.UTF_8);
    try (var server =
        LiveServer.open(directory, NodeConfig.DEFAULT, config -> config.httpRules(rules))) {
      var watch = HttpConversation.open(server.port(), "POST", "/v3/watch", Map.of(), create);
      assertThat(watch.begin().line()).contains("created");
      put(server, "{\"key\":\"YQ==\",\"value\":\"YWJj\"}", 200);
      var both = "{\"request_put\":{\"key\":\"Yg==\"}},{\"request_range\":{\"key\":\"Yg==\"}}";
      post(server, "/v3/kv/txn", "{\"success\":[" + both + "]}", 200);
      post(server, "/v3/kv/deleterange", "{\"key\":\"YQ==\"}", 200);
      post(server, "/v3/kv/range", "{\"key\":\"YQ==\"}", 200);
      post(server, "/v3/lease/grant", "{\"ID\":7,\"TTL\":600}", 200);
      post(server, "/v3/lease/keepalive", "{\"ID\":7}", 200);
      post(server, "/v3/lease/revoke", "{\"ID\":7}", 200);
      put(server, "{\"key\":\"Yg==\"}", 200);
      post(server, "/v3/kv/compaction", "{\"revision\":5,\"physical\":true}", 200);
      var samples = scrape(server);
      assertThat(samples)
          .containsEntry("etcd_mvcc_put_total", 3.0)
          .containsEntry("etcd_debugging_mvcc_total_put_size_in_bytes", 6.0)
          .containsEntry("etcd_mvcc_delete_total", 1.0)
          .containsEntry("etcd_mvcc_txn_total", 1.0)
          .containsEntry("etcd_mvcc_range_total", 2.0)
          .containsEntry("etcd_debugging_mvcc_keys_total", 1.0)
          .containsEntry("etcd_debugging_mvcc_watch_stream_total", 1.0)
          .containsEntry("etcd_debugging_mvcc_watcher_total", 1.0)
          .containsEntry("etcd_debugging_mvcc_events_total", 2.0)
          .containsEntry("etcd_debugging_mvcc_compact_revision", 5.0)
          .containsEntry("etcd_debugging_mvcc_db_compaction_keys_total", 3.0)
          .containsEntry("etcd_debugging_lease_granted_total", 1.0)
          .containsEntry("etcd_debugging_lease_ttl_total_sum", 600.0)
          .containsEntry("etcd_debugging_lease_renewed_total", 1.0)
          .containsEntry("etcd_debugging_lease_revoked_total", 1.0)
          .containsEntry(
              "etcd_server_client_requests_total{client_api_version=\"unknown\",type=\"unary\"}",
              8.0)
          .containsEntry("concordkv_keyspace_quota_bytes{keyspace=\"default\"}", 0.0);
      assertThat(samples.get("concordkv_files_used{use=\"store\"}")).isBetween(1.0, 20.0);
      assertThat(samples.get("concordkv_files_used{use=\"clients\"}")).isGreaterThanOrEqualTo(2);
      assertThat(samples.get("concordkv_memory_used_bytes{use=\"connections\"}")).isPositive();
      assertThat(samples.get("etcd_server_quota_backend_bytes"))
          .as("without a quota")
          .isGreaterThan(samples.getOrDefault("etcd_mvcc_db_total_size_in_bytes", 0.0))
          .isNotEqualTo(2147483648.0);
      watch.close();
      while (samples.getOrDefault("etcd_debugging_mvcc_watch_stream_total", 0.0) > 0) {
        samples = scrape(server);
      }
      assertThat(samples).containsEntry("etcd_debugging_mvcc_watcher_total", 0.0);
    }
  }

  @Test
  @Timeout(120)
  void streams_of_clients_that_disconnect_count_as_canceled() throws IOException {
    var create = "{\"create_request\":{\"key\":\"YQ==\"}}".getBytes(StandardCharsets.UTF_8);
    try (var server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config);
        var client = HttpClient.newHttpClient()) {
      try (var watch =
          HttpConversation.open(server.port(), "POST", "/v3/watch", Map.of(), create)) {
        assertThat(watch.begin().line()).contains("created");
      }
      for (var path : List.of("/v3/watch", "/v3/lease/keepalive", "/v3/election/observe")) {
        var address = URI.create("ws://127.0.0.1:" + server.port() + path);
        client
            .newWebSocketBuilder()
            .buildAsync(address, new WebSocket.Listener() {})
            .join()
            .abort();
      }
      while (handled(server, "") < 4) {
        Thread.onSpinWait();
      }
      assertThat(handled(server, "grpc_code=\"Canceled\"")).isEqualTo(4);
    }
  }

  private static double handled(LiveServer server, String label) throws IOException {
    return scrape(server).entrySet().stream()
        .filter(sample -> sample.getKey().startsWith("grpc_server_handled_total{" + label))
        .mapToDouble(Map.Entry::getValue)
        .sum();
  }

  private static void put(LiveServer server, String body, int status) throws IOException {
    post(server, "/v3/kv/put", body, status);
  }

  private static void post(LiveServer server, String path, String body, int status)
      throws IOException {
    var bytes = body.getBytes(StandardCharsets.UTF_8);
    try (var answer = HttpConversation.open(server.port(), "POST", path, Map.of(), bytes).begin()) {
      assertThat(answer.status()).isEqualTo(status);
    }
  }

  private static Map<String, Double> scrape(LiveServer server) throws IOException {
    var samples = new TreeMap<String, Double>();
    try (var answer =
        HttpConversation.open(server.port(), "GET", "/metrics", Map.of(), new byte[0]).begin()) {
      for (var line : answer.body().split("\n")) {
        if (!line.startsWith("#")) {
          int space = line.lastIndexOf(' ');
          samples.put(line.substring(0, space), Double.parseDouble(line.substring(space + 1)));
        }
      }
    }
    return samples;
  }
}
