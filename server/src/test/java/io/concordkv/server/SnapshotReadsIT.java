package io.concordkv.server;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.call.ClusterAuthentication;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.store.KeyspaceCalls;
import io.concordkv.edge.store.PointRead;
import io.concordkv.edge.store.StoreGateway;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ListKeyspacesRequest;
import io.concordkv.proto.v1.RangeResult;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.Shard;
import io.concordkv.proto.v1.SnapshotReadRequest;
import io.concordkv.proto.v1.SnapshotReadResponse;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchPosition;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.grpc.Attributes;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCalls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Reads of several shards as of one point in time. Each test has keyspaces of its own.
final class SnapshotReadsIT {
  private static final RangeRequest ALL =
      RangeRequest.newBuilder().setKey(copyFromUtf8("k")).setRangeEnd(copyFromUtf8("l")).build();
  private static final KeyRange RANGE =
      KeyRange.newBuilder().setKey(ALL.getKey()).setRangeEnd(ALL.getRangeEnd()).build();

  @TempDir private static Path directory;
  private static LiveServer server;
  private static ManagedChannel channel;

  @BeforeAll
  static void start() {
    server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config);
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    server.close();
  }

  private static Channel with(String header, String value, Channel to) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of(header, Metadata.ASCII_STRING_MARSHALLER), value);
    return ClientInterceptors.intercept(to, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static Channel create(String name, int shards) {
    var _ =
        KeyspacesGrpc.newBlockingStub(channel)
            .create(CreateKeyspaceRequest.newBuilder().setName(name).setShards(shards).build());
    return with("concord-keyspace", name, channel);
  }

  private static List<Long> shards(String name) {
    return KeyspacesGrpc.newBlockingStub(channel)
        .list(ListKeyspacesRequest.newBuilder().setName(name).build())
        .getKeyspaces(0)
        .getShardsList()
        .stream()
        .map(Shard::getId)
        .toList();
  }

  private static void fill(Channel to, int keys, String value) {
    for (int i = 0; i < keys; i++) {
      var _ =
          KVGrpc.newBlockingStub(to)
              .put(
                  PutRequest.newBuilder()
                      .setKey(copyFromUtf8("k" + i))
                      .setValue(copyFromUtf8(value))
                      .build());
    }
  }

  private static SnapshotReadResponse read(
      Channel to, RangeRequest range, List<WatchPosition> cursor) {
    return StoreGrpc.newBlockingStub(to)
        .snapshot(SnapshotReadRequest.newBuilder().setRange(range).addAllCursor(cursor).build());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 4})
  void a_cursor_repeats_the_snapshot_and_starts_a_watch_without_a_gap(int shards) {
    var name = "paged-" + shards;
    var keyspace = create(name, shards);
    fill(keyspace, 40, "old");
    var taken = read(keyspace, ALL, List.of());
    var cursor = taken.getCursorList();

    fill(keyspace, 50, "new");
    if (shards > 0) {
      server.node().splits().begin(shards(name).getFirst(), Reply.ofCluster(_ -> {}, _ -> {}));
      while (shards(name).size() == shards) {
        assertThat(read(keyspace, ALL, cursor).getRange().getKvsList())
            .isEqualTo(taken.getRange().getKvsList());
      }
    }

    var pairs = taken.getRange().getKvsList();
    assertThat(pairs).hasSize(40);
    assertThat(taken.getRange().getHeader().getRevision()).isEqualTo(shards > 1 ? 0 : 41);
    assertThat(read(keyspace, ALL, cursor).getRange().getKvsList()).isEqualTo(pairs);
    var last = ALL.toBuilder().setSortOrder(RangeRequest.SortOrder.DESCEND).setLimit(1).build();
    assertThat(read(keyspace, last, cursor).getRange().getKvsList())
        .containsExactly(pairs.getLast());
    assertThat(
            read(keyspace, ALL.toBuilder().setCountOnly(true).build(), cursor)
                .getRange()
                .getCount())
        .isEqualTo(40);
    var watch =
        StoreGrpc.newBlockingStub(keyspace)
            .watch(WatchRangeRequest.newBuilder().setRange(RANGE).addAllCursor(cursor).build());
    var values = new ArrayList<String>();
    while (values.size() < 50) {
      watch
          .next()
          .getEventsList()
          .forEach(event -> values.add(event.getKv().getValue().toStringUtf8()));
    }
    assertThat(values).hasSize(50).containsOnly("new");
  }

  @Test
  void the_default_keyspace_has_snapshots() {
    fill(channel, 3, "v");

    assertThat(read(channel, ALL, List.of()).getRange().getCount()).isEqualTo(3);
  }

  @Test
  void a_cursor_that_is_foreign_incomplete_or_compacted_fails_the_read() {
    var keyspace = create("strict", 2);
    var cursor = read(keyspace, ALL, List.of()).getCursorList();
    var latest = cursor.stream().map(each -> each.toBuilder().setRevision(0).build()).toList();

    assertThatThrownBy(() -> read(create("other", 2), ALL, cursor))
        .hasMessageContaining("take a new snapshot");
    for (var wrong : List.of(cursor.subList(0, 1), cursor.subList(1, 2), latest)) {
      assertThatThrownBy(() -> read(keyspace, ALL, wrong))
          .hasMessageContaining("take a new snapshot");
    }
    assertThatThrownBy(() -> read(keyspace, ALL.toBuilder().setSerializable(true).build(), cursor))
        .hasMessageStartingWith("INVALID_ARGUMENT");
    fill(keyspace, 20, "v");
    var _ =
        KVGrpc.newBlockingStub(
                with("concord-shard", shards("strict").getLast().toString(), keyspace))
            .compact(CompactionRequest.newBuilder().setRevision(3).build());
    assertThatThrownBy(() -> read(keyspace, ALL, cursor))
        .hasMessageContaining("has been compacted");
  }

  /// One of two keyspaces always has the key. It evades the first read and its check.
  @ParameterizedTest
  @ValueSource(strings = {"", "l"})
  void a_read_notices_a_key_that_was_created_and_deleted_meanwhile(String end) {
    var names = List.of("left" + end, "right" + end);
    var keyspaces = names.stream().map(name -> create(name, 0)).toList();
    var key = copyFromUtf8("k0");
    // Single keys are first read from the nearest replica.
    var evasions = new AtomicInteger(end.isEmpty() ? 6 : 4);
    var methods = new KeyspaceMethods();
    KeyspaceMethods.Search evading =
        (name, found, _) -> {
          int own = names.indexOf(name);
          var kv = KVGrpc.newBlockingStub(keyspaces.get(own));
          if (evasions.getAndDecrement() > 0) {
            fill(keyspaces.get(1 - own), 1, "v");
            var _ = kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
          }
          var service =
              ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
                  .addMethod(
                      KVGrpc.getRangeMethod(),
                      ServerCalls.asyncUnaryCall((request, response) -> {
                        response.onNext(kv.range(request));
                        response.onCompleted();
                      }));
          found.accept(new LocalMethods(List.of(service.build())));
        };
    var request = ReadRequest.newBuilder();
    names.forEach(name ->
        request.addRangesBuilder().setKeyspace(name).setKey(key).setRangeEnd(copyFromUtf8(end)));
    var result = new CompletableFuture<ReadResponse>();
    Consumer<Status> failed = status -> result.completeExceptionally(status.asException());

    try (var memory = new AssembledAnswer(MemoryBudget.unlimited().account(MemoryUse.ANSWERS, ""));
        var inOrder = Executors.newSingleThreadExecutor()) {
      methods.searchWith(
          (name, found, refused) -> inOrder.execute(() -> evading.find(name, found, refused)));
      var node = server.node();
      new PointRead(
              new KeyspaceCalls(methods, "default", new Metadata(), Attributes.EMPTY, failed),
              new StoreGateway(
                  node.transactions(),
                  new HostedKeyspaces(node.shards(), node.keyspaces(), node.cuts()),
                  methods,
                  new ClusterAuthentication(
                      node.env(), node.defaultShard(), node.users(), node::hearsCluster),
                  RequestLimits.DEFAULT),
              request.build(),
              128,
              memory,
              result::complete,
              failed)
          .start();

      assertThat(result.join().getResultsList())
          .extracting(RangeResult::getCount)
          .containsExactly(1L, 0L);
    }
  }
}
