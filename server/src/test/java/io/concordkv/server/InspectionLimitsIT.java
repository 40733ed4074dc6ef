package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.metrics.MemberMetrics;
import io.concordkv.edge.wire.SlowCallRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.SlowRequestsRequest;
import io.concordkv.server.recorded.HttpConversation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The limits for operators and for foreign pages, on a server with `--cors=*`.
final class InspectionLimitsIT {
  private static LiveServer server;

  @BeforeAll
  static void open(@TempDir Path directory) {
    var allSlow = new SlowCallRules(Duration.ofNanos(1), Duration.ofSeconds(1));
    var anyPage =
        new HttpRules(
            List.of("*"),
            List.of(),
            true,
            false,
            false,
            new MemberMetrics(),
            List.of(),
            false,
            Set.of());
    server =
        LiveServer.open(
            directory, NodeConfig.DEFAULT, config -> config.slowCalls(allSlow).httpRules(anyPage));
  }

  @AfterAll
  static void close() {
    server.close();
  }

  private static HttpConversation ofForeignPage(String method, String path) throws IOException {
    var origin = Map.of("Origin", "https://other.example");
    return HttpConversation.open(server.port(), method, path, origin, new byte[0]).begin();
  }

  @Test
  void a_browser_gets_no_permission_to_send_a_grpc_call() throws IOException {
    try (var gateway = ofForeignPage("OPTIONS", "/v3/kv/put");
        var grpc = ofForeignPage("OPTIONS", "/etcdserverpb.KV/Put")) {
      assertThat(gateway.header("Access-Control-Allow-Origin")).isEqualTo("*");
      assertThat(grpc.header("Access-Control-Allow-Origin")).isNullOrEmpty();
    }
  }

  @Test
  void a_foreign_page_cannot_select_a_keyspace() throws IOException {
    try (var plain = ofForeignPage("POST", "/v3/lease/leases");
        var selected = ofForeignPage("POST", "/v3/lease/leases?keyspace=default")) {
      assertThat(plain.status()).isEqualTo(200);
      assertThat(selected.status()).isEqualTo(403);
    }
  }

  @Test
  void the_own_part_of_a_survey_needs_memory_also_for_a_small_answer() {
    var channel = TenantCalls.channelTo(server.port()).build();
    var answers = new KeyspaceMemory(server.node().memory(), "default").ofOperators().answers();
    try (var taken = answers.open()) {
      var range = RangeRequest.newBuilder().setKey(ByteString.copyFrom(new byte[256])).build();
      for (int i = 0; i < 256; i++) {
        var _ = KVGrpc.newBlockingStub(channel).range(range);
      }
      var one = SlowRequestsRequest.newBuilder().setLimit(1).build();
      var inspection = InspectionGrpc.newBlockingStub(channel);
      assertThat(inspection.slowRequests(one).getRequestsCount()).isOne();
      taken.charge(answers.limitBytes());
      assertThatThrownBy(() -> inspection.slowRequests(one))
          .hasMessageContaining("too many requests");
    } finally {
      channel.shutdownNow();
    }
  }
}
