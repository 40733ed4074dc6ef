package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.AlarmRequest;
import io.concordkv.proto.etcdserverpb.AlarmRequest.AlarmAction;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchCancelRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.CompactKeyspaceRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.DropKeyspaceRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ListKeyspacesRequest;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchPosition;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.WatchRangeResponse;
import io.concordkv.testkit.Gen;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sharded keyspaces on one server, with the calls of etcd.
final class ShardedKeyspaceIT {
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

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

  private static Channel in(String keyspace) {
    return with("concord-keyspace", keyspace, channel);
  }

  private static Channel in(String keyspace, long shard) {
    return with("concord-shard", Long.toString(shard), in(keyspace));
  }

  private static KVGrpc.KVBlockingStub kv(Channel to) {
    return KVGrpc.newBlockingStub(to).withDeadlineAfter(20, TimeUnit.SECONDS);
  }

  private static Keyspace create(String name, int shards, Partitioning.Input input) {
    var request =
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setShards(shards)
            .setPartitioning(Partitioning.newBuilder().setInput(input))
            .build();
    return KeyspacesGrpc.newBlockingStub(channel).create(request).getKeyspace();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static PutRequest put(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
  }

  private static RangeRequest everything() {
    return RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build();
  }

  private static void refused(Status.Code code, String reason, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            error -> {
              assertThat(error.getStatus().getCode()).isEqualTo(code);
              assertThat(error.getStatus().getDescription()).contains(reason);
            });
  }

  @Test
  void the_list_of_keyspaces_has_the_shards_with_their_buckets_and_leaders() {
    assertThat(create("listed", 4, Partitioning.Input.TAG).getShardsCount()).isEqualTo(4);
    var listed =
        KeyspacesGrpc.newBlockingStub(channel)
            .list(ListKeyspacesRequest.newBuilder().setName("listed").build())
            .getKeyspaces(0);
    assertThat(listed.getPartitioning().getInput()).isEqualTo(Partitioning.Input.TAG);
    assertThat(listed.getSettings().getTransactions()).isTrue();
    var end = ByteString.EMPTY;
    for (var shard : listed.getShardsList()) {
      assertThat(shard.getFrom()).isEqualTo(end);
      assertThat(shard.getLeader()).isEqualTo(shard.getPlacement(0));
      end = shard.getTo();
    }
    assertThat(end).isEqualTo(ByteString.EMPTY);
    refused(
        Status.Code.INVALID_ARGUMENT,
        "1 to 1,024 shards",
        () -> create("large", 1025, Partitioning.Input.KEY));
  }

  @Test
  void a_request_for_routes_gets_the_shards_and_leaders_without_a_survey() {
    create("routes", 4, Partitioning.Input.TAG);
    var keyspaces = KeyspacesGrpc.newBlockingStub(channel);
    var request = ListKeyspacesRequest.newBuilder().setName("routes");

    var surveyed = keyspaces.list(request.build()).getKeyspaces(0);
    var routes = keyspaces.list(request.setRoutesOnly(true).build()).getKeyspaces(0);

    assertThat(routes.getShardsList()).isEqualTo(surveyed.getShardsList());
    assertThat(routes.getPartitioning()).isEqualTo(surveyed.getPartitioning());
    assertThat(List.of(surveyed.getCopies(), routes.getCopies())).containsExactly(1, 0);
  }

  @Test
  void a_shard_serves_its_own_keys_only() {
    var keyspace = create("direct", 3, Partitioning.Input.KEY);
    var _ = kv(in("direct")).put(put("k", "v"));
    int found = 0;
    for (var shard : keyspace.getShardsList()) {
      var direct = in("direct", shard.getId());
      found += kv(direct).range(everything()).getKvsCount();
      try {
        var _ = kv(direct).put(put("k", "w"));
      } catch (StatusRuntimeException refused) {
        found += 10;
        assertThat(refused.getStatus().getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
        assertThat(refused.getStatus().getDescription()).contains("does not have this key");
      }
    }
    assertThat(found).isEqualTo(21);
    refused(
        Status.Code.FAILED_PRECONDITION,
        "no shard with the id",
        () -> kv(in("direct", 1)).put(put("k", "v")));
    refused(
        Status.Code.FAILED_PRECONDITION,
        "no shard with the id",
        () -> kv(in("default", keyspace.getShards(0).getId())).put(put("k", "v")));
    refused(Status.Code.NOT_FOUND, "no keyspace", () -> kv(in("nobody", 1)).range(everything()));
    refused(
        Status.Code.NOT_FOUND,
        "no keyspace",
        () -> kv(in("direct/" + keyspace.getShards(0).getId())).range(everything()));
    assertThat(kv(in("default", 1)).put(put("k", "v")).getHeader().getRevision()).isPositive();
  }

  @Test
  void calls_that_need_one_order_of_all_changes_are_refused_with_a_reason() {
    create("refusing", 3, Partitioning.Input.KEY);
    var to = in("refusing");
    var code = Status.Code.FAILED_PRECONDITION;
    refused(
        code,
        "use a snapshot",
        () -> kv(to).range(everything().toBuilder().setRevision(2).build()));
    refused(
        code,
        "each shard has revisions",
        () -> kv(to).range(everything().toBuilder().setMinModRevision(2).build()));
    for (var target : List.of(RangeRequest.SortTarget.CREATE, RangeRequest.SortTarget.MOD)) {
      refused(
          code,
          "each shard has revisions",
          () -> kv(to).range(everything().toBuilder().setSortTarget(target).build()));
    }
    refused(
        code,
        "concord keyspace compact",
        () -> kv(to).compact(CompactionRequest.newBuilder().setRevision(2).build()));
    refused(
        Status.Code.NOT_FOUND,
        "lease not found",
        () -> kv(to).put(put("k", "v").toBuilder().setLease(7).build()));
    refused(
        code,
        "the server chooses it",
        () ->
            LeaseGrpc.newBlockingStub(to)
                .leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(10).build()));
    var txn = TxnRequest.newBuilder();
    for (int i = 0; i < 10; i++) {
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put("k" + i, "v")));
    }
    refused(code, "client.transact", () -> kv(to).txn(txn.build()));
    refused(
        code,
        "no users",
        () -> AuthGrpc.newBlockingStub(to).authEnable(AuthEnableRequest.getDefaultInstance()));
  }

  @Test
  void keys_with_the_same_tag_share_a_transaction_and_a_scan() {
    create("tagged", 8, Partitioning.Input.TAG);
    var to = in("tagged");
    var txn = TxnRequest.newBuilder();
    for (int i = 0; i < 10; i++) {
      txn.addCompare(
          Compare.newBuilder()
              .setKey(bytes("cart/{ann}/" + i))
              .setTarget(Compare.CompareTarget.VERSION)
              .setVersion(0));
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put("cart/{ann}/" + i, "v")));
    }
    assertThat(kv(to).txn(txn.build()).getSucceeded()).isTrue();
    assertThat(kv(to).txn(txn.build()).getSucceeded()).isFalse();
    var scan =
        RangeRequest.newBuilder()
            .setKey(bytes("cart/{ann}/"))
            .setRangeEnd(bytes("cart/{ann}0"))
            .setRevision(2)
            .build();
    assertThat(kv(to).range(scan).getCount()).isEqualTo(10);
  }

  @Test
  void a_repeated_deletion_says_that_all_shards_have_applied_it() {
    create("emptied", 3, Partitioning.Input.KEY);
    var to = in("emptied");
    var keyed = with("idempotency-key", "once", to);
    var delete =
        DeleteRangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setPrevKv(true).build();
    for (int i = 0; i < 9; i++) {
      var _ = kv(to).put(put("k" + i, "v"));
    }
    assertThat(kv(keyed).deleteRange(delete).getDeleted()).isEqualTo(9);
    var compact = CompactKeyspaceRequest.newBuilder().setName("emptied").build();
    var _ = KeyspacesGrpc.newBlockingStub(channel).compact(compact);

    assertThatThrownBy(() -> kv(keyed).deleteRange(delete))
        .hasMessageContaining("the write was applied")
        .hasMessageNotContaining("repeat the call");
  }

  @Test
  void alarms_and_compaction_reach_all_shards() {
    create("operated", 3, Partitioning.Input.KEY);
    var to = in("operated");
    var alarm = AlarmRequest.newBuilder().setAlarm(AlarmType.NOSPACE);
    var alarms = MaintenanceGrpc.newBlockingStub(to);
    var _ = alarms.alarm(alarm.setAction(AlarmAction.ACTIVATE).build());
    for (int i = 0; i < 9; i++) {
      var put = put("k" + i, "v");
      refused(Status.Code.RESOURCE_EXHAUSTED, "space exceeded", () -> kv(to).put(put));
    }
    var none = AlarmRequest.getDefaultInstance();
    assertThat(alarms.alarm(none).getAlarmsList()).hasSize(1);
    var _ = alarms.alarm(alarm.setAction(AlarmAction.DEACTIVATE).build());
    assertThat(alarms.alarm(none).getAlarmsList()).isEmpty();

    for (int i = 0; i < 9; i++) {
      var _ = kv(to).put(put("k" + i, "v"));
      var _ = kv(to).put(put("k" + i, "w"));
    }
    var compact = CompactKeyspaceRequest.newBuilder().setName("operated").build();
    var _ = KeyspacesGrpc.newBlockingStub(channel).compact(compact);
    var _ = KeyspacesGrpc.newBlockingStub(channel).compact(compact);
    for (int i = 0; i < 9; i++) {
      var old = RangeRequest.newBuilder().setKey(bytes("k" + i)).setRevision(2).build();
      refused(Status.Code.OUT_OF_RANGE, "compacted", () -> kv(to).range(old));
    }
    assertThat(kv(to).range(everything()).getCount()).isEqualTo(9);
  }

  @Test
  void it_answers_as_a_sorted_map_and_as_an_etcd_keyspace() {
    compareKeyspaces("few-", 2);
  }

  @Tag("long")
  @Test
  void it_answers_as_a_sorted_map_and_as_an_etcd_keyspace_in_many_runs() {
    compareKeyspaces("more-", 12);
  }

  private void compareKeyspaces(String prefix, int runs) {
    create(prefix + "many", 5, Partitioning.Input.KEY);
    create(prefix + "by-tag", 3, Partitioning.Input.TAG);
    var _ =
        KeyspacesGrpc.newBlockingStub(channel)
            .create(CreateKeyspaceRequest.newBuilder().setName(prefix + "one").build());
    var stores =
        List.of(kv(in(prefix + "one")), kv(in(prefix + "many")), kv(in(prefix + "by-tag")));
    Gen.check(runs, gen -> new ShardedComparison(gen, stores).run(40));
  }

  private static final class Watcher implements StreamObserver<WatchResponse> {
    private final LinkedBlockingQueue<Object> received = new LinkedBlockingQueue<>();

    @Override
    public void onNext(WatchResponse response) {
      received.add(response);
    }

    @Override
    public void onError(Throwable error) {
      received.add(error);
    }

    @Override
    public void onCompleted() {}

    WatchResponse next() throws InterruptedException {
      var next = received.poll(20, TimeUnit.SECONDS);
      assertThat(next).isInstanceOf(WatchResponse.class);
      return (WatchResponse) Objects.requireNonNull(next);
    }
  }

  private static WatchRequest watch(WatchCreateRequest.Builder create) {
    return WatchRequest.newBuilder().setCreateRequest(create).build();
  }

  @Test
  void a_watch_of_etcd_sees_the_events_of_all_shards() throws InterruptedException {
    create("watched", 4, Partitioning.Input.KEY);
    var watcher = new Watcher();
    var requests = WatchGrpc.newStub(in("watched")).watch(watcher);
    requests.onNext(watch(WatchCreateRequest.newBuilder().setKey(ALL).setRangeEnd(ALL)));
    var created = watcher.next();
    assertThat(created.getCreated()).isTrue();
    assertThat(created.getHeader().getRevision()).isEqualTo(1);
    var seen = new TreeSet<String>();
    for (int i = 0; i < 20; i++) {
      var _ = kv(in("watched")).put(put("k" + i, "v"));
    }
    while (seen.size() < 20) {
      var response = watcher.next();
      assertThat(response.getHeader().getRevision()).isZero();
      response.getEventsList().forEach(event -> seen.add(event.getKv().getKey().toStringUtf8()));
    }
    requests.onNext(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(created.getWatchId()))
            .build());
    assertThat(watcher.next().getCanceled()).isTrue();

    // A single key has revisions, so a client can continue from one.
    requests.onNext(watch(WatchCreateRequest.newBuilder().setKey(bytes("k3")).setStartRevision(2)));
    assertThat(watcher.next().getCreated()).isTrue();
    assertThat(watcher.next().getEvents(0).getKv().getKey()).isEqualTo(bytes("k3"));

    requests.onNext(
        watch(WatchCreateRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setStartRevision(2)));
    var refused = watcher.next();
    assertThat(refused.getCanceled()).isTrue();
    assertThat(refused.getCancelReason()).contains("Store/Watch");
    requests.onCompleted();
  }

  /// A watch with a cursor. It keeps the latest position of each shard.
  private static final class CursorWatch implements AutoCloseable {
    private final Context.CancellableContext context = Context.current().withCancellation();
    private final Iterator<WatchRangeResponse> responses;
    private final TreeMap<ByteString, WatchPosition> cursor =
        new TreeMap<>(ByteString.unsignedLexicographicalComparator());

    CursorWatch(String keyspace, Iterable<WatchPosition> from) throws Exception {
      var request =
          WatchRangeRequest.newBuilder()
              .setRange(KeyRange.newBuilder().setKeyspace(keyspace).setKey(ALL).setRangeEnd(ALL))
              .addAllCursor(from)
              .build();
      responses =
          context.call(() ->
              StoreGrpc.newBlockingStub(channel)
                  .withDeadlineAfter(60, TimeUnit.SECONDS)
                  .watch(request));
      assertThat(next()).isEmpty();
    }

    List<String> next() {
      var response = responses.next();
      response.getCursorList().forEach(position -> cursor.put(position.getFrom(), position));
      return response.getEventsList().stream()
          .map(event -> event.getKv().getKey().toStringUtf8())
          .toList();
    }

    List<String> next(int count) {
      var events = new ArrayList<String>();
      while (events.size() < count) {
        events.addAll(next());
      }
      return events;
    }

    @Override
    public void close() {
      context.cancel(null);
    }
  }

  @Test
  void a_watch_with_a_cursor_continues_without_lost_or_repeated_events() throws Exception {
    create("cursor", 4, Partitioning.Input.KEY);
    for (var keyspace : List.of("cursor", "default")) {
      Iterable<WatchPosition> cursor = List.of();
      var expected = new ArrayList<String>();
      var seen = new ArrayList<String>();
      for (int round = 0; round < 4; round++) {
        try (var watch = new CursorWatch(keyspace, cursor)) {
          for (int i = 0; i < 5; i++) {
            expected.add("w" + round + i);
            var _ = kv(in(keyspace)).put(put(expected.getLast(), "v"));
          }
          // The client leaves before it has read everything.
          seen.addAll(watch.next(round == 3 ? expected.size() - seen.size() : 1 + round));
          cursor = List.copyOf(watch.cursor.values());
        }
      }
      assertThat(seen).containsExactlyInAnyOrderElementsOf(expected);
    }
  }

  @Test
  void a_cursor_does_not_fit_a_new_keyspace_of_the_same_name() throws Exception {
    create("again", 2, Partitioning.Input.KEY);
    List<WatchPosition> old;
    try (var watch = new CursorWatch("again", List.of())) {
      old = List.copyOf(watch.cursor.values());
    }
    var _ =
        KeyspacesGrpc.newBlockingStub(channel)
            .drop(DropKeyspaceRequest.newBuilder().setName("again").build());
    create("again", 2, Partitioning.Input.KEY);
    refused(
        Status.Code.OUT_OF_RANGE,
        "take a new snapshot",
        () -> new CursorWatch("again", old).close());
  }

  @Test
  void a_user_without_a_permission_has_no_access() throws Exception {
    try (var other =
        LiveServer.open(directory.resolve("users"), NodeConfig.DEFAULT, config -> config)) {
      var plain = NettyChannelBuilder.forAddress("127.0.0.1", other.port()).usePlaintext().build();
      try {
        var created =
            KeyspacesGrpc.newBlockingStub(plain)
                .create(CreateKeyspaceRequest.newBuilder().setName("s").setShards(2).build())
                .getKeyspace();
        var auth = AuthGrpc.newBlockingStub(plain);
        for (var user : List.of("root", "ann")) {
          var _ =
              auth.userAdd(AuthUserAddRequest.newBuilder().setName(user).setPassword("p").build());
        }
        var _ =
            auth.userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
        var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
        var sharded = with("concord-keyspace", "s", plain);
        var shard = with("concord-shard", Long.toString(created.getShards(0).getId()), sharded);
        for (var to : List.of(sharded, shard)) {
          assertThatThrownBy(() -> kv(to).range(everything()))
              .isInstanceOf(StatusRuntimeException.class);
          refused(
              Status.Code.PERMISSION_DENIED,
              "permission denied",
              () -> kv(with("token", token(sharded, "ann"), to)).range(everything()));
          assertThat(kv(with("token", token(sharded, "root"), to)).range(everything()).getKvsList())
              .isEmpty();
        }
      } finally {
        plain.shutdownNow();
      }
    }
  }

  private static String token(Channel to, String user) {
    return AuthGrpc.newBlockingStub(to)
        .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword("p").build())
        .getToken();
  }
}
