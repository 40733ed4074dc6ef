package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthRoleAddRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseLeasesRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.Add;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ReadVersion;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.Write;
import io.concordkv.proto.v3lockpb.LockGrpc;
import io.concordkv.proto.v3lockpb.LockRequest;
import io.concordkv.proto.v3lockpb.UnlockRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Writes with the header `idempotency-key`, in keyspaces with one shard and with five.
final class IdempotencyKeysIT {
  @TempDir private Path directory;

  private LiveServer server;
  private ManagedChannel channel;
  private int created;
  private String keyspace = "";
  private Channel plain;

  @BeforeEach
  void start() {
    server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config);
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
    plain = channel;
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.close();
  }

  private static Channel with(String header, String value, Channel to) {
    var headers = new Metadata();
    if (header.endsWith("-bin")) {
      var name = Metadata.Key.of(header, Metadata.BINARY_BYTE_MARSHALLER);
      headers.put(name, value.getBytes(StandardCharsets.UTF_8));
    } else {
      headers.put(Metadata.Key.of(header, Metadata.ASCII_STRING_MARSHALLER), value);
    }
    return ClientInterceptors.intercept(to, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private void create(int shards) {
    keyspace = "k" + created++;
    var request = CreateKeyspaceRequest.newBuilder().setName(keyspace);
    if (shards > 1) {
      request.setShards(shards);
    } else {
      request.setSettings(KeyspaceSettings.newBuilder().setTransactions(shards == 1));
    }
    var _ = KeyspacesGrpc.newBlockingStub(channel).create(request.build());
    plain = with("concord-keyspace", keyspace, channel);
  }

  private Channel keyed(String key) {
    return with("idempotency-key-bin", key, plain);
  }

  private KVGrpc.KVBlockingStub kv(String key) {
    return KVGrpc.newBlockingStub(keyed(key));
  }

  private KeyedKVGrpc.KeyedKVBlockingStub resent(String key) {
    return KeyedKVGrpc.newBlockingStub(with("concord-resent-after", "100", keyed(key)));
  }

  private static String generated(int slot, long sequence) {
    return "concord.%032x.%d".formatted(slot, sequence);
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static PutRequest put(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
  }

  private List<KeyValue> all() {
    var range = RangeRequest.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("z"));
    return KVGrpc.newBlockingStub(plain).range(range.build()).getKvsList();
  }

  private static void fails(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call).hasMessageContaining(code.message());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void each_write_repeats_its_first_response(int shards) {
    create(shards);
    for (var keys :
        List.of(
            List.of("订单/1", "order 2", "x".repeat(255)),
            List.of(generated(1, 1), generated(2, 7), generated(3, 1)))) {
      var absent = Compare.newBuilder().setKey(bytes("k")).setTarget(Compare.CompareTarget.CREATE);
      var create =
          TxnRequest.newBuilder()
              .addCompare(absent.setCreateRevision(0))
              .addSuccess(RequestOp.newBuilder().setRequestPut(put("k", "1")))
              .build();
      var swap = put("k", "2").toBuilder().setPrevKv(true).build();
      IntStream.range(0, 20).forEach(i -> KVGrpc.newBlockingStub(plain).put(put("l" + i, "")));
      var clear =
          DeleteRangeRequest.newBuilder()
              .setKey(bytes("a"))
              .setRangeEnd(bytes("z"))
              .setPrevKv(true)
              .build();
      var made = kv(keys.get(0)).txn(create);
      var swapped = kv(keys.get(1)).put(swap);
      var cleared = kv(keys.get(2)).deleteRange(clear);
      assertThat(made.getSucceeded()).isTrue();
      assertThat(cleared.getDeleted()).isEqualTo(21);

      var _ = KVGrpc.newBlockingStub(plain).put(put("later", ""));
      assertThat(kv(keys.get(0)).txn(create)).isEqualTo(made);
      assertThat(resent(keys.get(0)).txn(create)).isEqualTo(made);
      assertThat(resent(keys.get(1)).put(swap)).isEqualTo(swapped);
      assertThat(resent(keys.get(2)).deleteRange(clear)).isEqualTo(cleared);
      assertThat(all()).singleElement().returns(bytes("later"), KeyValue::getKey);
      var _ = KVGrpc.newBlockingStub(plain).deleteRange(clear);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void another_request_with_a_chosen_key_writes_nothing_in_any_shard(int shards) {
    create(shards);
    var _ = kv("order").put(put("k", "1"));
    for (int i = 0; i < 20; i++) {
      var other = put("k" + i, "1");
      fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> kv("order").put(other));
    }
    var clear = DeleteRangeRequest.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("z")).build();
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> kv("order").deleteRange(clear));
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> commit("order", add("n", 1)));
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> commit("order", block("", "b")));
    assertThat(all()).singleElement().returns(1L, KeyValue::getVersion);
    create(shards);
    assertThat(kv("order").put(put("k", "of another keyspace")).hasHeader()).isTrue();
  }

  @Test
  void invalid_keys_are_refused() {
    create(0);
    for (var key : List.of("", "x".repeat(256), "concord.mine", generated(1, 0))) {
      fails(ErrorCode.INVALID_IDEMPOTENCY_KEY, () -> kv(key).put(put("k", "")));
      fails(ErrorCode.INVALID_IDEMPOTENCY_KEY, () -> commit(key, add("n", 1)));
    }
    for (var each :
        List.of(
            plain,
            with("idempotency-key", "b", keyed("a")),
            with("concord-resent-after", "soon", keyed("a")))) {
      fails(
          ErrorCode.INVALID_IDEMPOTENCY_KEY,
          () -> KeyedKVGrpc.newBlockingStub(each).put(put("k", "")));
    }
    assertThat(all()).isEmpty();
  }

  private CommitResponse commit(String key, CommitRequest.Builder request) {
    return StoreGrpc.newBlockingStub(keyed(key)).keyedCommit(request.build());
  }

  private static CommitRequest.Builder add(String key, long delta) {
    var add = Add.newBuilder().setKey(bytes(key)).setDelta(delta);
    return CommitRequest.newBuilder().addWrites(Write.newBuilder().setAdd(add));
  }

  private static CommitRequest.Builder block(String keyspace, String... keys) {
    var request = CommitRequest.newBuilder().setOfBlock(true);
    for (var key : keys) {
      request.addWrites(Write.newBuilder().setKeyspace(keyspace).setPut(put(key, "")));
    }
    return request;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void an_add_counts_once_and_a_rejected_one_can_succeed_later(int shards) {
    create(shards);
    assertThat(commit("a", add("n", 5)).getSum()).isEqualTo(5);
    assertThat(commit("b", add("n", 1)).getSum()).isEqualTo(6);
    assertThat(commit("a", add("n", 5)).getSum()).isEqualTo(5);
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> commit("a", add("n", 6)));

    var bounded = add("n", -7);
    bounded.getWritesBuilder(0).getAddBuilder().setMin(0);
    fails(ErrorCode.OUT_OF_BOUNDS, () -> commit("c", bounded));
    assertThat(commit("d", add("n", 1)).getSum()).isEqualTo(7);
    assertThat(commit("c", bounded).getSum()).isZero();
    assertThat(commit("c", bounded).getSum()).isZero();

    var expiring = Add.newBuilder().setKey(bytes("window")).setDelta(1).setTtl(60);
    var counted = CommitRequest.newBuilder().addWrites(Write.newBuilder().setExpiringAdd(expiring));
    assertThat(commit("e", counted).getSum()).isOne();
    assertThat(commit("e", counted).getSum()).isOne();
  }

  private static CommitRequest.Builder addAtMost(String key, long max) {
    var request = add(key, 5);
    request.getWritesBuilder(0).getAddBuilder().setMax(max);
    return request;
  }

  private static TxnRequest txn(PutRequest put) {
    return TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put)).build();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void after_a_rejection_any_one_write_can_use_the_key(int shards) {
    server.awaitFounding();
    create(shards);
    var leased = put("a", "").toBuilder().setLease(7).build();
    List<Consumer<String>> corrections =
        List.of(
            key -> kv(key).put(put("b" + key, "")),
            key -> kv(key).put(put(key, "in the home shard")),
            key -> kv(key).txn(txn(put("c" + key, ""))),
            key -> commit(key, add("d" + key, 1)),
            key -> commit(key, block("", "e" + key)));
    for (int i = 0; i < corrections.size(); i++) {
      var key = "order" + i;
      fails(ErrorCode.OUT_OF_BOUNDS, () -> commit(key, addAtMost("n", 1)));
      fails(ErrorCode.LEASE_NOT_FOUND, () -> kv(key).put(leased));
      fails(ErrorCode.LEASE_NOT_FOUND, () -> resent(key).txn(txn(leased)));
      corrections.get(i).accept(key);
      fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> commit(key, addAtMost("n", 9)));
    }
    assertThat(all()).hasSize(corrections.size());
  }

  @Test
  void a_rejected_repetition_does_not_free_the_key_of_an_applied_write() {
    server.awaitFounding();
    create(5);
    var _ = kv("order").put(put("k", "1"));
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> kv("order").put(put("k", "2")));
    for (int i = 0; i < 10; i++) {
      var other = put("k" + i, "");
      fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> kv("order").put(other));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void a_corrected_commit_over_two_keyspaces_applies_once(int shards) {
    server.awaitFounding();
    create(1);
    var other = block(keyspace, "a").getWrites(0);
    create(Math.max(shards, 1));
    fails(ErrorCode.OUT_OF_BOUNDS, () -> commit("order", addAtMost("n", 1).addWrites(other)));
    for (int i = 0; i < 2; i++) {
      assertThat(commit("order", addAtMost("n", 9).addWrites(other)).getCommitted()).isTrue();
    }
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> commit("order", add("m", 1).addWrites(other)));
    assertThat(all()).singleElement().returns(bytes("5"), KeyValue::getValue);
  }

  @Test
  void concurrent_copies_and_corrections_apply_exactly_one_write() {
    server.awaitFounding();
    create(5);
    int rounds = 20;
    for (int round = 0; round < rounds; round++) {
      var key = "order" + round;
      try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
        for (int i = 0; i < 8; i++) {
          var request = i < 6 ? addAtMost("n", 1) : add("m" + i + key, 1);
          var _ = threads.submit(() -> commit(key, request));
        }
      }
      if (all().size() == round) {
        assertThat(commit(key, add("l" + key, 1)).getSum()).isOne();
      }
      assertThat(all()).hasSize(round + 1);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void rejected_commits_leave_no_leases(int shards) {
    create(shards);
    var full = add("stock", -1);
    full.getWritesBuilder(0).getAddBuilder().setMin(0);
    for (var key : List.of("a", "b", "c", "x", "y", "z")) {
      var expiring = Add.newBuilder().setKey(bytes(key)).setDelta(1).setTtl(3600);
      full.addWrites(Write.newBuilder().setExpiringAdd(expiring));
    }
    fails(ErrorCode.OUT_OF_BOUNDS, () -> commit("a", full));
    var leases =
        LeaseGrpc.newBlockingStub(plain).leaseLeases(LeaseLeasesRequest.getDefaultInstance());
    assertThat(leases.getLeasesList()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void the_bytes_of_a_commit_name_one_request(int shards) {
    create(shards);
    var store = StoreGrpc.newBlockingStub(plain);
    var key = bytes("sixteen bytes 00");
    assertThat(store.commit(add("n", 5).setIdempotencyKey(key).build()).getSum()).isEqualTo(5);
    fails(
        ErrorCode.IDEMPOTENCY_KEY_REUSED,
        () -> store.commit(add("n", 6).setIdempotencyKey(key).build()));
    var asked = "concord.%s.1".formatted(HexFormat.of().formatHex(key.toByteArray()));
    assertThat(commit(asked, add("n", 5)).getSum()).isEqualTo(5);
    assertThat(all()).singleElement().returns(bytes("5"), KeyValue::getValue);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void the_key_of_an_error_executes_its_write_only_while_no_result_can_have_expired(int shards) {
    server.awaitFounding();
    create(shards);
    for (int minutes : new int[] {-11, 6}) {
      fails(ErrorCode.OUTCOME_FORGOTTEN, () -> askAgain(madeAt(1, minutes)));
      fails(ErrorCode.OUTCOME_FORGOTTEN, () -> commit(madeAt(2, minutes), add("n", 1)));
    }
    assertThat(all()).isEmpty();
    int slot = 3;
    for (int minutes : new int[] {-9, 4}) {
      assertThat(askAgain(madeAt(slot++, minutes))).isPositive();
      assertThat(commit(madeAt(slot++, minutes), add("n", 1)).getCommitted()).isTrue();
    }
    var old = madeAt(slot, -14);
    long revision = kv(old).put(put("k", "")).getHeader().getRevision();
    assertThat(askAgain(old)).isEqualTo(revision);
  }

  private long askAgain(String key) {
    return KeyedKVGrpc.newBlockingStub(keyed(key)).put(put("k", "")).getHeader().getRevision();
  }

  private static String madeAt(int slot, int minutesFromNow) {
    return generated(slot, (System.currentTimeMillis() + minutesFromNow * 60_000L) * 1000);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 5})
  void one_run_of_a_block_commits_whatever_the_others_write(int shards) {
    create(shards);
    var stale = block("", "b");
    stale.addValidate(
        ReadVersion.newBuilder()
            .setRange(KeyRange.newBuilder().setKey(bytes("missing")))
            .setRevision(9)
            .setCount(1));
    assertThat(commit("order", block("")).getCommitted()).as("a lookup").isTrue();
    assertThat(commit("order", stale).getCommitted()).isFalse();

    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var runs =
          IntStream.range(0, 12)
              .mapToObj(i -> block("", "a" + i, "b" + i))
              .map(run -> CompletableFuture.supplyAsync(() -> commit("order", run), threads))
              .map(run -> run.handle((done, error) -> "" + (done == null ? error : done)))
              .toList();
      assertThat(runs.stream().map(CompletableFuture::join))
          .filteredOn(each -> !each.contains(ErrorCode.ALREADY_COMMITTED.message()))
          .singleElement()
          .asString()
          .contains("committed: true");
    }
    assertThat(all()).hasSize(2);
    fails(ErrorCode.ALREADY_COMMITTED, () -> commit("order", stale));
    fails(ErrorCode.ALREADY_COMMITTED, () -> commit("order", block("")));
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> kv("order").put(put("k", "")));
  }

  @Test
  void the_key_of_a_block_belongs_to_the_selected_keyspace() {
    create(1);
    var other = keyspace;
    create(5);
    assertThat(commit("order", block(other, "a")).getCommitted()).isTrue();
    fails(ErrorCode.ALREADY_COMMITTED, () -> commit("order", block("", "b")));
    plain = with("concord-keyspace", other, channel);
    assertThat(commit("order", block("", "c")).getCommitted()).isTrue();
    assertThat(all()).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void users_have_their_own_keys_and_need_their_permissions_again(int shards) {
    create(shards);
    var realm = shards > 1 ? channel : plain;
    var auth = AuthGrpc.newBlockingStub(realm);
    var all = Permission.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("z"));
    for (var name : List.of("root", "ann", "bob")) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("x").build());
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      var _ =
          AuthGrpc.newBlockingStub(plain)
              .roleGrantPermission(
                  AuthRoleGrantPermissionRequest.newBuilder()
                      .setName(name)
                      .setPerm(all.setPermType(Permission.Type.READWRITE))
                      .build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    var _ = kv(generated(8, 1)).put(put("early", ""));
    var counted = add("visits", 1).setIdempotencyKey(bytes("sixteen bytes 00"));
    var _ = StoreGrpc.newBlockingStub(plain).commit(counted.build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    var nobody = plain;
    var swap = put("k", "v").toBuilder().setPrevKv(true).build();

    plain = login("ann", nobody);
    fails(ErrorCode.OUTCOME_FORGOTTEN, () -> resent(generated(8, 1)).put(put("early", "")));
    fails(
        ErrorCode.OUTCOME_FORGOTTEN,
        () -> StoreGrpc.newBlockingStub(plain).commit(counted.setResent(true).build()));
    var _ = kv("order").put(swap);
    var _ = kv(generated(9, 1)).put(swap);
    assertThat(commit("count", add("n", 1)).getSum()).isOne();
    assertThat(commit("block", block("", "a")).getCommitted()).isTrue();

    plain = login("bob", nobody);
    assertThat(kv("order").put(swap).getPrevKv().getVersion()).isEqualTo(2);
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> kv(generated(9, 1)).put(swap));
    assertThat(commit("count", add("n", 1)).getSum()).isEqualTo(2);
    assertThat(commit("block", block("", "a")).getCommitted()).isTrue();

    var _ =
        AuthGrpc.newBlockingStub(login("root", realm))
            .userRevokeRole(
                AuthUserRevokeRoleRequest.newBuilder().setName("ann").setRole("ann").build());
    plain = login("ann", nobody);
    fails(ErrorCode.PERMISSION_DENIED, () -> kv("order").put(swap));
    fails(ErrorCode.PERMISSION_DENIED, () -> resent(generated(9, 1)).put(swap));
    fails(ErrorCode.PERMISSION_DENIED, () -> commit("count", add("n", 1)));
    plain = nobody;
    fails(ErrorCode.USER_EMPTY, () -> kv("order").put(swap));
  }

  private static Channel login(String user, Channel to) {
    var login = AuthenticateRequest.newBuilder().setName(user).setPassword("x").build();
    return with("token", AuthGrpc.newBlockingStub(to).authenticate(login).getToken(), to);
  }

  @Test
  void other_calls_ignore_the_header() {
    create(0);
    var grant = LeaseGrantRequest.newBuilder().setTTL(60).build();
    long lease = LeaseGrpc.newBlockingStub(keyed("same")).leaseGrant(grant).getID();
    var locks = LockGrpc.newBlockingStub(keyed("same"));
    for (int i = 0; i < 2; i++) {
      var held = locks.lock(LockRequest.newBuilder().setName(bytes("l")).setLease(lease).build());
      assertThat(all()).hasSize(1);
      var _ = locks.unlock(UnlockRequest.newBuilder().setKey(held.getKey()).build());
      assertThat(all()).isEmpty();
    }
  }

  @Test
  void a_key_does_not_count_toward_the_size_of_a_request() {
    create(0);
    var large = put("k", "v".repeat((3 << 19) - 32));
    var _ = KVGrpc.newBlockingStub(plain).put(large);
    assertThat(kv("x".repeat(255)).put(large)).isEqualTo(kv("x".repeat(255)).put(large));
  }

  private HttpResponse<String> post(String path, String key, String body) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
            .header("concord-keyspace", keyspace)
            .header("Idempotency-Key", key)
            .POST(HttpRequest.BodyPublishers.ofString(body));
    try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void http_and_grpc_share_their_keys(int shards) throws Exception {
    create(shards);
    var first = post("/v3/kv/put", "order 7", "{\"key\": \"aw==\"}");
    assertThat(first.statusCode()).as(first.body()).isEqualTo(200);
    assertThat(post("/v3/kv/put", "\"order 7\"", "{\"key\": \"aw==\"}").body())
        .isEqualTo(first.body());
    var _ = KVGrpc.newBlockingStub(with("idempotency-key", "order 7", plain)).put(put("k", ""));
    assertThat(post("/v3/kv/put", "order 7", "{\"key\": \"bA==\"}").body())
        .contains(ErrorCode.IDEMPOTENCY_KEY_REUSED.message());
    assertThat(all()).singleElement().returns(1L, KeyValue::getVersion);

    var add = "{\"writes\": [{\"add\": {\"key\": \"bg==\", \"delta\": 2}}]}";
    for (int i = 0; i < 2; i++) {
      assertThat(post("/v3/concordkv/store/commit", "visit 1", add).body())
          .contains("\"sum\":\"2\"");
    }
  }
}
