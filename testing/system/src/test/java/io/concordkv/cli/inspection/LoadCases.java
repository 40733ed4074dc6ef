package io.concordkv.cli.inspection;

import static io.concordkv.cli.cluster.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.v1.ClusterEvent;
import io.concordkv.proto.v1.EventsRequest;
import io.concordkv.proto.v1.HotKeysRequest;
import io.concordkv.proto.v1.HotSpot;
import io.concordkv.proto.v1.MetricsRequest;
import io.concordkv.proto.v1.SlowRequestsRequest;
import org.junit.jupiter.api.Test;

/// `Metrics`, `Events`, `SlowRequests`, `HotKeys` and `concord top`.
interface LoadCases extends InspectedCluster {
  @Test
  default void the_load_of_a_keyspace_appears_in_the_cluster_and_its_keys_only_in_itself() {
    assertThat(concord("keyspace", "create", "loaded", "--shards=2").exit()).isZero();
    var hottest = HotKeysRequest.getDefaultInstance();
    try (var inside = clientAt(0, "loaded")) {
      var hot =
          until(
              () -> {
                inside.kv().put("/hot/a/b/\033[2J", "v");
                var _ = client().inspection().hotKeys(hottest);
                return inside.inspection().hotKeys(hottest);
              },
              answer -> answer.getKeysCount() > 0);
      assertThat(hot.getKeys(0).getWritesPerSecond()).isPositive();
      assertThat(hot.getPrefixes(0).getKey().toStringUtf8()).isEqualTo("/hot/a/");
      assertThat(hot.getShardsList())
          .singleElement()
          .extracting(HotSpot::getShard)
          .isNotEqualTo(0L);
      assertThat(client().inspection().hotKeys(hottest).toString()).doesNotContain("/hot/");

      var slow = SlowRequestsRequest.getDefaultInstance();
      var puts =
          until(
              () -> inside.inspection().slowRequests(slow),
              all ->
                  all.getRequestsList().stream()
                      .anyMatch(each -> each.getMethod().endsWith("/Put")));
      assertThat(puts.getRequestsList())
          .anyMatch(put ->
              put.getMethod().equals("etcdserverpb.KV/Put")
                  && put.getKey().toStringUtf8().startsWith("/hot/")
                  && put.getClient().startsWith("127.0.0.1:")
                  && !put.getMemberName().isEmpty());
      assertThat(client().inspection().slowRequests(slow).toString()).doesNotContain("/hot/");

      // The report has only recent calls, and only those of members that respond in time.
      var report =
          until(
              () -> {
                inside.kv().put("/hot/a/b/\033[2J", "v");
                return concord("--keyspace=loaded", "top", "-n", "1").out();
              },
              out -> out.contains("KV/Put") && out.contains("/hot/a/b/\\x1b[2J"));
      assertThat(report).doesNotContain("\033", "SYNC P99");
    }

    var request = MetricsRequest.newBuilder().setMethods(true).build();
    var load =
        until(
            () -> client().inspection().metrics(request),
            answer ->
                answer.getMembersCount() == 3
                    && answer.getClusterList().stream()
                        .anyMatch(each -> each.getWrites().getP99Micros() > 0));
    assertThat(load.getClusterList()).anyMatch(each -> each.getLogSyncs().getCount() > 0);
    assertThat(load.getMethodsList()).noneMatch(each -> each.getMethod().contains("Inspection"));

    var events =
        until(
            () -> client().inspection().events(EventsRequest.getDefaultInstance()),
            answer -> answer.toString().contains("Keyspace loaded was created."));
    assertThat(events.getEventsList())
        .extracting(ClusterEvent::getKind)
        .contains(ClusterEvent.Kind.MEMBER);
  }

  @Test
  default void top_prints_json_and_refuses_a_count_below_one() {
    assertThat(concord("top", "-n", "1", "-w", "json").out())
        .startsWith("{\"keyspace\":\"default\",\"metrics\":{\"step_seconds\":1,")
        .hasLineCount(1);
    assertThat(concord("top", "-n", "0").err()).contains("must be at least 1");
  }
}
