package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthRoleAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseLeasesRequest;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.Add;
import io.concordkv.proto.v1.AlterKeyspaceRequest;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ListTransactionsRequest;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.ReadVersion;
import io.concordkv.proto.v1.ReleaseRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.WatchesRequest;
import io.concordkv.proto.v1.Write;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Reads and commits over several keyspaces of one server. Each test has keyspaces of its own.
final class StoreServiceIT {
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

  private static void create(String... names) {
    for (var name : names) {
      var request = CreateKeyspaceRequest.newBuilder().setName(name).build();
      var _ = KeyspacesGrpc.newBlockingStub(channel).create(request);
    }
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static void put(String keyspace, String key, String value) {
    var _ =
        KVGrpc.newBlockingStub(in(keyspace))
            .put(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build());
  }

  private static KeyRange range(String keyspace, String key, String end) {
    return KeyRange.newBuilder()
        .setKeyspace(keyspace)
        .setKey(bytes(key))
        .setRangeEnd(bytes(end))
        .build();
  }

  private static ReadResponse read(Channel to, ReadRequest.Builder request) {
    return StoreGrpc.newBlockingStub(to).read(request.build());
  }

  @Test
  void one_call_reads_keys_of_several_keyspaces() {
    create("a", "b");
    put("a", "k", "of a");
    put("b", "k", "of b");
    put("b", "l", "more");
    var answer =
        read(
            in("a"),
            ReadRequest.newBuilder()
                .addRanges(range("b", "k", "z"))
                .addRanges(range("", "k", ""))
                .addRanges(range("default", "missing", ""))
                .setLimit(1));
    assertThat(answer.getUnchanged()).isTrue();
    assertThat(answer.getResults(0).getPairs(0).getValue()).isEqualTo(bytes("of b"));
    assertThat(answer.getResults(0).getCount()).isEqualTo(2);
    assertThat(answer.getResults(0).getRevision()).isEqualTo(3);
    assertThat(answer.getResults(1).getPairs(0).getValue()).isEqualTo(bytes("of a"));
    assertThat(answer.getResults(2).getPairsList()).isEmpty();
  }

  @Test
  void a_read_reports_changes_of_earlier_reads() {
    create("c", "d");
    put("c", "k", "1");
    put("c", "p/1", "1");
    var key = ReadVersion.newBuilder().setRange(range("c", "k", "")).setRevision(2).setCount(1);
    var prefix =
        ReadVersion.newBuilder().setRange(range("c", "p/", "p0")).setRevision(3).setCount(1);
    var request =
        ReadRequest.newBuilder()
            .addRanges(range("d", "k", ""))
            .addValidate(key)
            .addValidate(prefix);
    assertThat(read(channel, request).getUnchanged()).isTrue();
    put("c", "other", "1");
    assertThat(read(channel, request).getUnchanged()).isTrue();
    put("c", "p/2", "1");
    assertThat(read(channel, request).getUnchanged()).isFalse();
    request.removeValidate(1);
    assertThat(read(channel, request).getUnchanged()).isTrue();
    put("c", "k", "2");
    assertThat(read(channel, request).getUnchanged()).isFalse();
  }

  private static void createSharded(String name) {
    var request = CreateKeyspaceRequest.newBuilder().setName(name).setShards(5).build();
    var _ = KeyspacesGrpc.newBlockingStub(channel).create(request);
  }

  @Test
  void a_range_of_a_sharded_keyspace_merges_all_shards() {
    createSharded("j");
    for (int i = 100; i < 500; i++) {
      put("j", "k/" + i, "v");
    }
    var all = ReadRequest.newBuilder().addRanges(range("j", "k/", "k0"));
    var result = read(channel, all).getResults(0);
    assertThat(result.getPairsList()).extracting(pair -> pair.getKey().toStringUtf8()).isSorted();
    assertThat(result.getPairsCount()).isEqualTo(400);
    assertThat(result.getCount()).isEqualTo(400);
    assertThat(result.getRevision()).isZero();
    assertThat(result.getShardsList()).hasSize(5);
    for (int limit : new int[] {1, 7, 150, 399, 400, 1000}) {
      var cut = read(channel, all.setLimit(limit)).getResults(0);
      assertThat(cut.getPairsList())
          .isEqualTo(result.getPairsList().subList(0, Math.min(limit, 400)));
      assertThat(cut.getCount()).isEqualTo(400);
    }
  }

  /// One client writes the same number to all keys, and others change more keys of the range.
  @Test
  void a_range_over_all_shards_is_read_at_one_point_while_all_of_them_change() throws Exception {
    createSharded("busy");
    var store = StoreGrpc.newBlockingStub(channel);
    var ended = new AtomicBoolean();
    var commits = new AtomicInteger();
    try (var writers = Executors.newThreadPerTaskExecutor(Thread.ofVirtual().factory())) {
      var tasks = new ArrayList<Future<?>>();
      tasks.add(
          writers.submit(() -> {
            for (int i = 0; !ended.get(); i++) {
              var commit =
                  CommitRequest.newBuilder().setIdempotencyKey(bytes("busy-%011d".formatted(i)));
              for (int key = 0; key < 10; key++) {
                var put =
                    PutRequest.newBuilder().setKey(bytes("k/" + key)).setValue(bytes("n" + i));
                commit.addWrites(Write.newBuilder().setKeyspace("busy").setPut(put));
              }
              assertThat(store.commit(commit.build()).getCommitted()).isTrue();
              commits.incrementAndGet();
            }
          }));
      for (int i = 0; i < 4; i++) {
        var key = "k/other" + i;
        tasks.add(
            writers.submit(() -> {
              while (!ended.get()) {
                put("busy", key, "v");
              }
            }));
      }
      try {
        while (commits.get() < 3) {
          Thread.onSpinWait();
        }
        var all = ReadRequest.newBuilder().addRanges(range("busy", "k/", "k0"));
        for (int i = 0; i < 30; i++) {
          var pairs = read(channel, all).getResults(0).getPairsList();
          assertThat(pairs).hasSizeGreaterThanOrEqualTo(10);
          assertThat(pairs.subList(0, 10))
              .extracting(pair -> pair.getValue())
              .containsOnly(pairs.getFirst().getValue());
        }
      } finally {
        ended.set(true);
      }
      for (var task : tasks) {
        task.get();
      }
    }
  }

  /// One client writes the same number to the first keys, and others change further ones.
  @Test
  void more_keys_than_a_transaction_may_lock_are_read_at_one_point_beside_writers()
      throws Exception {
    createSharded("many");
    var store = StoreGrpc.newBlockingStub(channel);
    var keys = ReadRequest.newBuilder();
    for (int key = 0; key < 10_000; key++) {
      keys.addRanges(range("many", "k/" + key, ""));
    }
    var ended = new AtomicBoolean();
    try (var writers = Executors.newThreadPerTaskExecutor(Thread.ofVirtual().factory())) {
      var commits =
          writers.submit(() -> {
            for (int i = 0; !ended.get(); i++) {
              var commit =
                  CommitRequest.newBuilder().setIdempotencyKey(bytes("many-%011d".formatted(i)));
              for (int key = 0; key < 10; key++) {
                var put =
                    PutRequest.newBuilder().setKey(bytes("k/" + key)).setValue(bytes("n" + i));
                commit.addWrites(Write.newBuilder().setKeyspace("many").setPut(put));
              }
              assertThat(store.commit(commit.build()).getCommitted()).isTrue();
            }
          });
      var puts =
          writers.submit(() -> {
            for (int i = 0; !ended.get(); i++) {
              put("many", "k/" + (10 + i % 9990), "v");
            }
          });
      try {
        for (int i = 0; i < 4; i++) {
          var results = read(channel, keys.setLock(i % 2 == 0)).getResultsList();
          assertThat(results).hasSize(10_000);
          assertThat(
                  results.subList(0, 10).stream()
                      .map(each -> each.getPairsList().stream().map(KeyValue::getValue).toList())
                      .distinct())
              .hasSize(1);
        }
      } finally {
        ended.set(true);
      }
      commits.get();
      puts.get();
    }
  }

  private static CommitRequest expiring(String keyspace, String key, long ttl, long lease) {
    var add = Add.newBuilder().setKey(bytes(key)).setDelta(1).setTtl(ttl).setLease(lease);
    return CommitRequest.newBuilder()
        .setIdempotencyKey(bytes(UUID.randomUUID().toString().substring(20)))
        .addWrites(Write.newBuilder().setKeyspace(keyspace).setExpiringAdd(add))
        .build();
  }

  private static long leaseOf(String keyspace, String key) {
    var request = ReadRequest.newBuilder().addRanges(range(keyspace, key, ""));
    return read(channel, request).getResults(0).getPairs(0).getLease();
  }

  @Test
  void an_add_gives_its_ttl_or_lease_to_a_new_key_only() {
    create("ttl-whole");
    createSharded("ttl-parts");
    var store = StoreGrpc.newBlockingStub(channel);
    for (var name : List.of("ttl-whole", "ttl-parts")) {
      var leases = LeaseGrpc.newBlockingStub(in(name));
      long given = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(500).build()).getID();
      for (int i = 0; i < 8; i++) {
        assertThat(store.commit(expiring(name, "t" + i, 600, 0)).getSum()).isOne();
        long lease = leaseOf(name, "t" + i);
        var asked = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
        assertThat(leases.leaseTimeToLive(asked).getGrantedTTL()).isEqualTo(600);
        assertThat(store.commit(expiring(name, "t" + i, 5, 0)).getSum()).isEqualTo(2);
        assertThat(store.commit(expiring(name, "t" + i, 0, given)).getSum()).isEqualTo(3);
        assertThat(leaseOf(name, "t" + i)).isEqualTo(lease);
        assertThat(store.commit(expiring(name, "l" + i, 0, given)).getSum()).isOne();
        assertThat(leaseOf(name, "l" + i)).isEqualTo(given);
      }
      assertThat(leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesCount())
          .isEqualTo(9);
      assertThatThrownBy(() -> store.commit(expiring(name, "x", 0, given + 1)))
          .hasMessageContaining("lease not found");
      assertThatThrownBy(() -> store.commit(expiring(name, "x", 5, given)))
          .hasMessageContaining("but not both");
      assertThatThrownBy(() -> store.commit(expiring(name, "x", 0, 0)))
          .hasMessageContaining("expiring_add has neither");
      assertThatThrownBy(() -> store.commit(expiring(name, "x", -1, 0)))
          .hasMessageContaining("positive TTL");
      assertThatThrownBy(() -> store.commit(expiring(name, "t0", Long.MAX_VALUE, 0)))
          .hasMessageContaining("too large lease TTL");
    }
    var map = server.node().defaultShard().stateMachine().shardMap();
    var sharded = Objects.requireNonNull(map.keyspace("ttl-parts"));
    var router = new ShardRouter(sharded, map.shardsOf(sharded.id()));
    for (int i = 0; i < 8; i++) {
      assertThat(router.home(leaseOf("ttl-parts", "t" + i)))
          .as("the lease needs no copy")
          .isEqualTo(router.shard(Bytes.of("t" + i)));
    }
  }

  @Test
  void a_request_for_locks_reads_keys_under_them() {
    create("read-a", "read-b");
    for (var name : List.of("read-a", "read-b")) {
      var settings = KeyspaceSettings.newBuilder().setTransactions(true);
      var _ =
          KeyspacesGrpc.newBlockingStub(channel)
              .alter(AlterKeyspaceRequest.newBuilder().setName(name).setSettings(settings).build());
      put(name, "k", "value of " + name);
    }
    var store = StoreGrpc.newBlockingStub(channel);
    var lock = LockRequest.newBuilder().setExclusive(true).addRanges(range("read-a", "k", ""));
    var first = store.lock(lock.build());
    assertThat(first.getResultsList()).isEmpty();
    var answer =
        store.lock(
            LockRequest.newBuilder()
                .setExclusive(true)
                .addRanges(range("read-b", "k", ""))
                .addReads(range("read-b", "k", ""))
                .addReads(range("read-a", "k", ""))
                .build());
    assertThat(answer.getResultsList())
        .extracting(result -> result.getPairs(0).getValue().toStringUtf8())
        .containsExactly("value of read-b", "value of read-a");
    // The transaction has its locks, so an unknown keyspace must not fail the call.
    var unknown = LockRequest.newBuilder().setExclusive(true).addRanges(range("read-b", "x", ""));
    var locked = store.lock(unknown.addReads(range("none", "k", "")).build());
    assertThat(locked.getResultsList()).isEmpty();
    for (var each : List.of(first, answer, locked)) {
      var _ = store.release(ReleaseRequest.newBuilder().setRank(each.getRank()).build());
    }
  }

  /// All keys of the range are in one shard, which has more than its share.
  @Test
  void a_shard_with_most_keys_returns_all_that_the_limit_allows() {
    var request =
        CreateKeyspaceRequest.newBuilder()
            .setName("k")
            .setShards(5)
            .setPartitioning(Partitioning.newBuilder().setInput(Partitioning.Input.TAG))
            .build();
    var _ = KeyspacesGrpc.newBlockingStub(channel).create(request);
    for (int i = 100; i < 400; i++) {
      put("k", "k/" + i + "{tag}", "v");
    }
    var read = ReadRequest.newBuilder().addRanges(range("k", "k/", "k0")).setLimit(250);
    var pairs = read(channel, read).getResults(0).getPairsList();
    assertThat(pairs).hasSize(250);
    assertThat(pairs.getLast().getKey().toStringUtf8()).isEqualTo("k/349{tag}");
  }

  @Test
  void changes_of_a_sharded_range_are_found_in_each_shard() {
    createSharded("l");
    put("l", "k/1", "v");
    var range = range("l", "k/", "k0");
    var result = read(channel, ReadRequest.newBuilder().addRanges(range)).getResults(0);
    var version =
        ReadVersion.newBuilder().setRange(range).addAllShards(result.getShardsList()).build();
    var validate = ReadRequest.newBuilder().addValidate(version);
    assertThat(read(channel, validate).getUnchanged()).isTrue();
    var commit =
        CommitRequest.newBuilder()
            .addValidate(version)
            .addWrites(
                Write.newBuilder()
                    .setKeyspace("l")
                    .setPut(PutRequest.newBuilder().setKey(bytes("k/2")).setValue(bytes("v"))));
    var store = StoreGrpc.newBlockingStub(channel);
    assertThat(store.commit(commit.setIdempotencyKey(bytes("commit one of l.")).build()))
        .returns(true, CommitResponse::getCommitted);
    assertThat(store.commit(commit.setIdempotencyKey(bytes("commit two of l.")).build()))
        .returns(false, CommitResponse::getCommitted)
        .returns(0, CommitResponse::getFailedCondition);
    assertThat(read(channel, validate).getUnchanged()).isFalse();

    var without = ReadVersion.newBuilder().setRange(range).setRevision(2).setCount(1);
    assertThatThrownBy(() -> read(channel, ReadRequest.newBuilder().addValidate(without)))
        .hasMessageContaining("keyspace l: concordkv: the version of a range over several shards");
  }

  @Test
  void an_unknown_keyspace_is_named() {
    assertThatThrownBy(
            () -> read(channel, ReadRequest.newBuilder().addRanges(range("nobody", "k", ""))))
        .hasMessageContaining("NOT_FOUND: keyspace nobody: concordkv: there is no keyspace");
  }

  @Test
  void each_keyspace_checks_the_user_of_its_part() {
    create("e", "f");
    put("e", "k", "1");
    put("f", "k", "1");
    var auth = AuthGrpc.newBlockingStub(in("e"));
    var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("x").build());
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    var login = AuthenticateRequest.newBuilder().setName("root").setPassword("x").build();
    var token = auth.authenticate(login).getToken();

    var both =
        ReadRequest.newBuilder().addRanges(range("e", "k", "")).addRanges(range("f", "k", ""));
    assertThatThrownBy(() -> read(channel, both))
        .hasMessageContaining("keyspace e: etcdserver: user name is empty");
    assertThatThrownBy(() -> read(with("token", token, channel), both))
        .hasMessageContaining("keyspace e: etcdserver: user name is empty");
    assertThat(read(with("concord-token-e", token, channel), both).getResultsCount()).isEqualTo(2);
    assertThat(read(with("token", token, in("e")), both).getResultsCount()).isEqualTo(2);
    assertThatThrownBy(() -> commit(channel, "e", "f"))
        .hasMessageContaining("keyspace e: etcdserver: user name is empty");
    var watch = WatchRangeRequest.newBuilder().setRange(range("e", "k", "")).build();
    assertThatThrownBy(() -> StoreGrpc.newBlockingStub(channel).watch(watch).next())
        .hasMessage("INVALID_ARGUMENT: etcdserver: user name is empty");
  }

  @Test
  void a_commit_without_writes_checks_reads_of_several_keyspaces() {
    for (var name : List.of("h", "i")) {
      var settings = KeyspaceSettings.newBuilder().setTransactions(true);
      var request = CreateKeyspaceRequest.newBuilder().setName(name).setSettings(settings).build();
      var _ = KeyspacesGrpc.newBlockingStub(channel).create(request);
    }
    var commit =
        CommitRequest.newBuilder()
            .setIdempotencyKey(bytes("the first commit"))
            .addValidate(ReadVersion.newBuilder().setRange(range("h", "k", "")))
            .addValidate(ReadVersion.newBuilder().setRange(range("i", "k", "")));
    var store = StoreGrpc.newBlockingStub(channel);
    assertThat(store.commit(commit.build()).getCommitted()).isTrue();
    put("i", "k", "1");
    var second = store.commit(commit.setIdempotencyKey(bytes("the other commit")).build());
    assertThat(second.getCommitted()).isFalse();
    assertThat(second.getFailedCondition()).isEqualTo(1);

    var revisions = ReadRequest.newBuilder().addRanges(range("h", "k", ""));
    assertThat(read(channel, revisions).getResults(0).getRevision()).isEqualTo(1);
  }

  private static void commit(Channel to, String... keyspaces) {
    var request = CommitRequest.newBuilder().setIdempotencyKey(ByteString.copyFrom(new byte[16]));
    for (var keyspace : keyspaces) {
      request.addWrites(
          Write.newBuilder()
              .setKeyspace(keyspace)
              .setPut(PutRequest.newBuilder().setKey(bytes("k")).setValue(bytes("v"))));
    }
    var _ = StoreGrpc.newBlockingStub(to).commit(request.build());
  }

  @Test
  void errors_name_the_exceeded_limit() {
    var many = new String[17];
    for (int i = 0; i < many.length; i++) {
      many[i] = "x" + i;
    }
    assertThatThrownBy(() -> commit(channel, many)).hasMessageContaining("at most 16 keyspaces");
    assertThatThrownBy(
            () -> StoreGrpc.newBlockingStub(channel).commit(CommitRequest.getDefaultInstance()))
        .hasMessageContaining("16 random bytes");
    assertThatThrownBy(() -> commit(channel, "default", "default"))
        .hasMessageContaining("duplicate key given in txn request");
  }

  @Test
  void only_the_default_keyspace_lists_the_transactions_of_the_cluster() {
    create("g");
    var request = ListTransactionsRequest.getDefaultInstance();
    assertThat(StoreGrpc.newBlockingStub(channel).listTransactions(request).getTransactionsList())
        .isEmpty();
    assertThatThrownBy(() -> StoreGrpc.newBlockingStub(in("g")).listTransactions(request))
        .hasMessageContaining("send it to the default keyspace");
  }

  @Test
  void a_lock_names_its_holder_and_ends_with_the_commit() {
    for (var name : List.of("locks-a", "locks-b")) {
      var settings = KeyspaceSettings.newBuilder().setTransactions(true);
      var request = CreateKeyspaceRequest.newBuilder().setName(name).setSettings(settings).build();
      var _ = KeyspacesGrpc.newBlockingStub(channel).create(request);
    }
    var store = StoreGrpc.newBlockingStub(channel);
    var both =
        LockRequest.newBuilder()
            .setExclusive(true)
            .addRanges(range("locks-a", "k", ""))
            .addRanges(range("locks-b", "k", ""))
            .build();
    var rank = store.lock(both).getRank();
    assertThat(store.lock(LockRequest.newBuilder().setRank(rank).build()).getRank())
        .isEqualTo(rank);
    assertThatThrownBy(() -> store.lock(both))
        .hasMessageMatching(
            "ABORTED: concordkv: another transaction held a lock for the whole time, so try again"
                + " later: transaction [0-9a-f]{4}-[0-9a-f]{8} has locked 'k' for 1[0-9]{3} ms");
    var write = PutRequest.newBuilder().setKey(bytes("k")).setValue(bytes("v"));
    var commit =
        CommitRequest.newBuilder()
            .setIdempotencyKey(bytes("lock-test-000001"))
            .setRank(rank)
            .addWrites(Write.newBuilder().setKeyspace("locks-a").setPut(write))
            .build();
    assertThat(store.commit(commit).getCommitted()).isTrue();
    var next = store.lock(both).getRank();
    assertThat(next).isNotEqualTo(rank);
    var _ = store.release(ReleaseRequest.newBuilder().setRank(next).build());
    var last = store.lock(both).getRank();
    assertThat(last).isNotEqualTo(next);
    var _ = store.release(ReleaseRequest.newBuilder().setRank(last).build());
  }

  @Test
  void a_lock_needs_a_key() {
    var request = LockRequest.newBuilder().addRanges(range("default", "", "")).build();
    assertThatThrownBy(() -> StoreGrpc.newBlockingStub(channel).lock(request))
        .hasMessage("INVALID_ARGUMENT: etcdserver: key is not provided");
  }

  /// Each transaction renames a key beyond the limit, usually into another shard.
  @Test
  void the_count_beyond_the_limit_is_true_at_one_point_in_time() {
    int keys = 60;
    var _ =
        KeyspacesGrpc.newBlockingStub(channel)
            .create(CreateKeyspaceRequest.newBuilder().setName("renamed").setShards(8).build());
    put("renamed", "a", "");
    IntStream.range(0, keys).forEach(i -> put("renamed", "old/" + i, ""));
    var request = ReadRequest.newBuilder().addRanges(range("renamed", "a", "z")).setLimit(1);

    var renames = CompletableFuture.runAsync(() -> IntStream.range(0, keys).forEach(this::rename));
    var counts = new HashSet<Long>();
    do {
      counts.add(read(channel, request).getResults(0).getCount());
    } while (!renames.isDone());

    renames.join();
    assertThat(counts).containsExactly(keys + 1L);
  }

  private void rename(int key) {
    var request = CommitRequest.newBuilder().setIdempotencyKey(bytes("%016d".formatted(key)));
    request.addWritesBuilder().getDeleteRangeBuilder().setKey(bytes("old/" + key));
    request.addWritesBuilder().getPutBuilder().setKey(bytes("new/" + key));
    var _ = StoreGrpc.newBlockingStub(in("renamed")).commit(request.build());
  }

  @Test
  void each_watch_of_a_shared_stream_ends_on_its_own() throws Exception {
    createSharded("shared");
    var stream = StoreGrpc.newBlockingV2Stub(in("shared")).watches();
    var key = WatchRangeRequest.newBuilder().setRange(range("", "k", ""));
    stream.write(WatchesRequest.newBuilder().setId(1).setRange(key).build());
    assertThat(stream.read().getRange().getCursorList()).hasSize(1);
    var empty = WatchRangeRequest.getDefaultInstance();
    stream.write(WatchesRequest.newBuilder().setId(2).setRange(empty).build());
    assertThat(stream.read().getEnd().getName()).isEqualTo("KEY_EMPTY");

    put("shared", "k", "1");
    assertThat(stream.read().getRange().getEventsList()).hasSize(1);
    stream.write(WatchesRequest.newBuilder().setId(1).setCancel(true).build());
    assertThat(stream.read().getEnd().getCode()).isEqualTo(Status.Code.CANCELLED.value());

    var other = WatchRangeRequest.newBuilder().setRange(range("default", "k", ""));
    stream.write(WatchesRequest.newBuilder().setId(3).setRange(other).build());
    assertThatThrownBy(stream::read).hasMessageContaining("only the keyspace that it selects");
  }
}
