package io.concordkv.cli.inspection;

import static io.concordkv.cli.cluster.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.v1.ListConnectionsRequest;
import io.concordkv.proto.v1.ListWatchersRequest;
import io.concordkv.proto.v1.ListWatchersResponse;
import io.concordkv.proto.v1.WatcherState;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// The watches and connections of clients.
interface ClientCases extends InspectedCluster {
  private static ListWatchersResponse watchers(
      ConcordClient client, ListWatchersRequest.Builder request, int total) {
    return until(
        () -> client.inspection().watchers(request.build()), answer -> answer.getTotal() == total);
  }

  private ManagedChannel channel(int member, String agent) {
    var endpoint = running().endpoint(member);
    return NettyChannelBuilder.forAddress(endpoint.host(), endpoint.port())
        .usePlaintext()
        .userAgent(agent)
        .build();
  }

  private static WatchRequest watch(String key) {
    return WatchRequest.newBuilder()
        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
        .build();
  }

  @Test
  default void watches_of_all_members_come_in_pages_and_groups() throws Exception {
    var channels = List.of(channel(0, "paged"), channel(1, "paged"));
    try {
      for (var channel : channels) {
        var stream = WatchGrpc.newBlockingV2Stub(channel).watch();
        // More than one step of the walk.
        for (int i = 0; i < 600; i++) {
          assertThat(stream.write(watch("paged/" + i % 3))).isTrue();
        }
      }
      var request = ListWatchersRequest.newBuilder().setContains("PAGED/");
      var first = watchers(client(), request, 1200);
      var rest =
          watchers(client(), request.clone().setAfter(first.getWatchersList().getLast()), 1200);
      assertThat(List.of(first.getMore(), rest.getMore())).containsExactly(true, false);
      var all = new ArrayList<>(first.getWatchersList());
      all.addAll(rest.getWatchersList());
      assertThat(all.stream().map(WatcherState::getId).distinct()).hasSize(1200);

      var byRange =
          watchers(client(), request.setGroupBy(ListWatchersRequest.Grouping.RANGE), 1200);
      assertThat(byRange.getGroupsList()).hasSize(3).allMatch(group -> group.getWatchers() == 400);
      var printed =
          until(
              () -> concord("watchers", "--contains=paged/", "--group-by=Client"),
              ran -> ran.exit() == 0);
      assertThat(printed.out().lines()).hasSize(2).allMatch(line -> line.contains(" watches=600 "));
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
    var _ = watchers(client(), ListWatchersRequest.newBuilder().setContains("paged/"), 0);
  }

  @Test
  default void a_short_page_of_groups_counts_the_watches_of_all_members() throws Exception {
    var channels = List.of(channel(0, "short"), channel(1, "short"));
    try {
      for (int member = 0; member < 2; member++) {
        var stream = WatchGrpc.newBlockingV2Stub(channels.get(member)).watch();
        for (int i = 0; i < 5; i++) {
          assertThat(stream.write(watch("short/" + (i < 2 ? "both" : member)))).isTrue();
        }
      }
      var request = ListWatchersRequest.newBuilder().setContains("short/").setLimit(1);
      var page = watchers(client(), request.setGroupBy(ListWatchersRequest.Grouping.RANGE), 10);
      assertThat(page.getGroupsList()).singleElement().matches(group -> group.getWatchers() == 4);
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  @Test
  default void a_watch_over_shards_names_its_client_and_ends_as_a_whole() throws Exception {
    assertThat(concord("keyspace", "create", "watched", "--shards=3", "--replicas=1").exit())
        .isZero();
    try (var inside = clientAt(0, "watched");
        var watch = inside.watch().prefix("")) {
      var rows = watchers(inside, ListWatchersRequest.newBuilder(), 3).getWatchersList();
      assertThat(rows.stream().map(WatcherState::getShard).distinct()).hasSize(3);
      assertThat(rows.stream().map(WatcherState::getClient).distinct()).hasSize(1);
      assertThat(rows).anyMatch(row -> !row.getThrough().isEmpty());

      var id = rows.getLast().getId();
      var elsewhere =
          until(
              () -> concord("watchers", "cancel", id),
              ran -> !ran.err().contains("does not respond"));
      assertThat(elsewhere.err()).contains("another keyspace");
      // A shard that moves gives its watch a new id.
      var _ =
          until(
              () -> {
                var list = inside.inspection().watchers(ListWatchersRequest.getDefaultInstance());
                return list.getTotal() == 0
                    ? list.getSilentCount() == 0
                    : concord(
                                "--keyspace=watched",
                                "watchers",
                                "cancel",
                                list.getWatchersList().getLast().getId())
                            .exit()
                        == 0;
              },
              cancelled -> cancelled);
      assertThatThrownBy(() -> watch.poll(Duration.ofSeconds(60)))
          .hasMessageContaining("an operator has cancelled the watch");
      var _ = watchers(inside, ListWatchersRequest.newBuilder(), 0);
    }
    assertThat(concord("watchers", "cancel", "7").err()).contains("not the id of a watch");
  }

  @Test
  default void a_closed_connection_ends_its_streams() throws Exception {
    var channel = channel(2, "doomed");
    try {
      var stream = WatchGrpc.newBlockingV2Stub(channel).watch();
      assertThat(stream.write(watch("doomed"))).isTrue();
      assertThat(stream.read().getCreated()).isTrue();
      var request = ListConnectionsRequest.newBuilder().setContains("doomed").build();
      var listed =
          until(() -> client().inspection().connections(request), all -> all.getTotal() == 1)
              .getConnections(0);
      assertThat(listed.getProtocol()).isEqualTo("gRPC");
      assertThat(listed.getStreams()).isOne();
      assertThat(listed.getCalls()).isOne();
      var json =
          until(
              () -> concord("connections", "--contains=doomed", "-w", "json"),
              ran -> ran.exit() == 0);
      assertThat(json.out()).contains("\"id\":\"" + listed.getId());

      var _ =
          until(
              () -> concord("connections", "close", listed.getId()),
              ran -> !ran.err().contains("does not respond"));
      assertThatThrownBy(() -> stream.read(60, TimeUnit.SECONDS))
          .isInstanceOf(StatusException.class);
    } finally {
      channel.shutdownNow();
    }
  }
}
