package io.concordkv.server;

import static io.concordkv.server.TenantCalls.channelTo;
import static io.concordkv.server.TenantCalls.with;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.CreateIndexRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.IndexDeclaration;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.proto.v1.IndexQuery;
import io.concordkv.proto.v1.IndexesGrpc;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.KeyHistoryRequest;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ListIndexesRequest;
import io.concordkv.proto.v1.ListKeysRequest;
import io.concordkv.proto.v1.ListWatchersRequest;
import io.concordkv.proto.v1.ListWatchersResponse;
import io.concordkv.proto.v1.SearchHit;
import io.concordkv.proto.v1.SearchRequest;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The server's paged reads, with data that ends pages at their size before their count. Each test
/// checks that it has needed several pages, where a client can see them.
final class PagedReadsIT {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  @TempDir private static Path directory;
  private static LiveServer server;
  private static ManagedChannel channel;

  @BeforeAll
  static void start() {
    server = LiveServer.open(directory, NodeConfig.DEFAULT, UnaryOperator.identity());
    channel = channelTo(server.port()).maxInboundMessageSize(64 << 20).build();
    var _ =
        KeyspacesGrpc.newBlockingStub(channel)
            .create(CreateKeyspaceRequest.newBuilder().setName("sharded").setShards(2).build());
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    server.close();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static Channel in(String keyspace) {
    return with("concord-keyspace", keyspace, channel);
  }

  private static void put(Channel to, String key, String value) {
    var _ =
        KVGrpc.newBlockingStub(to)
            .put(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build());
  }

  /// The size of value number `i`. Runs of small and large values alternate, and one exceeds a
  /// page.
  private static int size(int i) {
    return i == 25 ? 1_100_000 : i % 20 < 12 ? i : 220_000;
  }

  private static List<String> keys(List<KeyValue> pairs) {
    return pairs.stream().map(pair -> pair.getKey().toStringUtf8()).toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "sharded"})
  void ranges_and_a_new_index_have_each_large_value_once(String keyspace) {
    // Each second key is the direct successor of the one before it.
    var keys =
        IntStream.range(0, 34).mapToObj(i -> "r/" + (10 + i / 2) + "\0".repeat(i % 2)).toList();
    for (int i = 0; i < keys.size(); i++) {
      put(in(keyspace), keys.get(i), "{\"n\":" + i + " ".repeat(size(i)) + "}");
    }
    var kv = KVGrpc.newBlockingStub(in(keyspace));
    for (int limit : List.of(0, 27)) {
      var request =
          RangeRequest.newBuilder().setKey(bytes("r/")).setRangeEnd(bytes("r0")).setLimit(limit);
      var expected = limit == 0 ? keys : keys.subList(0, limit);
      var pages = new ArrayList<RangeResponse>();
      kv.rangeStream(request.build()).forEachRemaining(page -> pages.add(page.getRangeResponse()));
      assertThat(pages.size()).isGreaterThan(1);
      assertThat(pages.stream().flatMap(page -> keys(page.getKvsList()).stream()))
          .isEqualTo(expected);
      assertThat(pages.getLast().getMore()).isEqualTo(expected.size() < keys.size());
      assertThat(pages.getLast().getCount()).isEqualTo(keys.size());
      assertThat(keys(kv.range(request.build()).getKvsList())).isEqualTo(expected);
      assertThat(
              keys(
                  kv.range(request.setSortOrder(RangeRequest.SortOrder.DESCEND).build())
                      .getKvsList()))
          .isEqualTo(keys.reversed().subList(0, expected.size()));
    }

    var indexes = IndexesGrpc.newBlockingStub(in(keyspace)).withDeadlineAfter(60, TimeUnit.SECONDS);
    var _ =
        indexes.create(
            CreateIndexRequest.newBuilder()
                .setIndex(
                    IndexDeclaration.newBuilder()
                        .setName("r")
                        .setPrefix(bytes("r/"))
                        .addFields(
                            IndexField.newBuilder().setPath("n").setType(IndexField.Type.NUMBER)))
                .build());
    while (!indexes
        .list(ListIndexesRequest.newBuilder().setName("r").build())
        .getStatus()
        .getReady()) {
      LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
    }
    var found =
        indexes.search(
            SearchRequest.newBuilder()
                .setQuery(IndexQuery.newBuilder().setIndex("r"))
                .setKeysOnly(true)
                .setLimit(100)
                .build());
    assertThat(keys(found.getHitsList().stream().map(SearchHit::getKv).toList())).isEqualTo(keys);
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "sharded"})
  void a_listing_has_each_long_key_once(String keyspace) {
    var names = IntStream.range(10, 60).mapToObj(i -> "l/" + i).toList();
    names.forEach(
        name -> put(in(keyspace), name + "x".repeat(name.endsWith("0") ? 0 : 60_000), ""));
    var inspection = InspectionGrpc.newBlockingStub(in(keyspace));
    var request = ListKeysRequest.newBuilder().setPrefix(bytes("l/"));
    var listed = new ArrayList<String>();
    while (listed.size() < names.size()) {
      var page = inspection.listKeys(request.build());
      assertThat(page.getRowsCount()).isBetween(1, names.size() - 1);
      assertThat(page.getPosition()).isEqualTo(listed.size());
      assertThat(page.getRowCount()).isEqualTo(names.size());
      page.getRowsList().forEach(row -> listed.add(row.getName().substring(0, 4).toStringUtf8()));
      request.setStart(page.getRowsList().getLast().getName().concat(ZERO));
    }
    assertThat(listed).isEqualTo(names);
  }

  @Test
  void a_history_has_each_large_version_once() {
    var sizes = IntStream.range(10, 28).mapToObj(PagedReadsIT::size).toList();
    sizes.forEach(size -> put(channel, "h", "v".repeat(size)));
    var request = KeyHistoryRequest.newBuilder().setKey(bytes("h"));
    var listed = new ArrayList<Integer>();
    for (boolean more = true; more; ) {
      var page = InspectionGrpc.newBlockingStub(channel).keyHistory(request.build());
      assertThat(page.getVersionsCount()).isBetween(1, sizes.size() - 1);
      page.getVersionsList().forEach(version -> listed.add(version.getValue().size()));
      request.setRevision(page.getVersionsList().getLast().getModRevision() - 1);
      more = page.getMore();
    }
    assertThat(listed).isEqualTo(sizes.reversed());
  }

  /// Repeats the call if a busy machine lets the member miss its time limit.
  private static ListWatchersResponse watchers(ListWatchersRequest.Builder request) {
    return Stream.generate(
            () -> InspectionGrpc.newBlockingStub(channel).listWatchers(request.build()))
        .limit(30)
        .filter(page -> page.getSilentCount() == 0)
        .findFirst()
        .orElseThrow();
  }

  /// The member visits 500 watches in a step.
  @Test
  void a_list_of_watches_has_each_one_once() {
    var keys = new ArrayList<String>();
    for (int count : List.of(501, 498, 3)) {
      var responses = new StreamResponses<WatchResponse>();
      var requests = WatchGrpc.newStub(channel).watch(responses);
      for (int i = 0; i < count; i++) {
        keys.add("w/" + (1000 + keys.size()));
        requests.onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes(keys.getLast())))
                .build());
      }
      IntStream.range(0, count).forEach(_ -> responses.next());
    }
    var request = ListWatchersRequest.newBuilder().setOrder(ListWatchersRequest.Order.KEY);

    var first = watchers(request);
    var second = watchers(request.setAfter(first.getWatchersList().getLast()));

    assertThat(List.of(first.getMore(), second.getMore())).containsExactly(true, false);
    assertThat(first.getTotal()).isEqualTo(keys.size());
    assertThat(
            Stream.of(first, second)
                .flatMap(page -> page.getWatchersList().stream())
                .map(row -> row.getKey().toStringUtf8()))
        .isEqualTo(keys);
  }
}
