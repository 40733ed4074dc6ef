package io.concordkv.cli.sharded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.coordination.Elections;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseRevokeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.Shard;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Users, leases and splits of sharded keyspaces, on server processes with authentication. Each
/// test has a keyspace, in which the user `ann` may read and write the prefix `app/`.
abstract class GrowingShardsContract {
  static final Duration PATIENCE = Duration.ofSeconds(60);

  private final TestCluster cluster;
  private final int replicas;
  private final List<ConcordClient> clients = new ArrayList<>();
  private final ConcordClient root;

  GrowingShardsContract(TestCluster nodes, int replicas) {
    cluster = nodes;
    this.replicas = replicas;
    root = client("root", "default");
  }

  static void addUsers(TestCluster nodes) {
    var auth = nodes.client().auth();
    for (var name : List.of("root", "ann", "bob")) {
      auth.addUser(name, "secret");
      auth.addRole(name);
      auth.grantRole(name, name);
    }
    auth.enable();
  }

  @AfterEach
  final void closeClients() {
    clients.forEach(ConcordClient::close);
  }

  private ConcordClient client(String user, String keyspace) {
    var endpoints =
        IntStream.range(0, cluster.size())
            .mapToObj(i -> "127.0.0.1:" + cluster.clientPort(i))
            .toArray(String[]::new);
    clients.add(
        ConcordClient.open(
            ClientOptions.of(endpoints)
                .withCallTimeout(PATIENCE)
                .withUser(user, "secret")
                .withKeyspace(keyspace)));
    return clients.getLast();
  }

  private Ran run(String words) {
    return LocalCommand.run(
        ("--endpoints=127.0.0.1:"
                + cluster.clientPort(0)
                + " --command-timeout=60s --user=root:secret "
                + words)
            .split(" "));
  }

  final String succeed(String words) {
    var ran = run(words);
    assertThat(ran.exit()).as(ran.err()).isZero();
    return ran.out();
  }

  /// Returns a client of `ann`.
  final ConcordClient create(String name, int shards) {
    root.keyspaces()
        .createSharded(
            name,
            KeyspaceSettings.newBuilder().setReplicas(replicas).build(),
            shards,
            Partitioning.getDefaultInstance());
    succeed("role grant-permission ann --keyspace=" + name + " --prefix readwrite app/");
    return client("ann", name);
  }

  final List<Long> shards(String name) {
    return root.keyspaces().describe(name).getShardsList().stream().map(Shard::getId).toList();
  }

  private static void denied(Runnable... calls) {
    for (var call : calls) {
      assertThatThrownBy(call::run).hasMessageContaining("permission denied");
    }
  }

  static void put(ConcordClient client, String key, long lease) {
    client
        .kv()
        .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setLease(lease).build());
  }

  @Test
  final void permissions_hold_for_their_keys_in_their_keyspace_until_its_drop() {
    var ann = create("users", 2);
    var bob = client("bob", "users");
    ann.kv().put("app/1", "v");
    succeed("role grant-permission bob --prefix readwrite app/");
    assertThat(ann.kv().scanPrefix("app/")).hasSize(1);
    assertThat(succeed("--keyspace=users role get ann")).contains("app/");
    assertThat(succeed("role get ann")).doesNotContain("app/");
    denied(
        () -> ann.kv().put("other", "v"),
        () -> ann.kv().get("other"),
        () -> ann.kv().scanPrefix("a"),
        () -> ann.kv().deletePrefix("a"),
        () -> ann.kv().txn(new KvBatch().ifPresent("other")),
        () -> ann.transact(each -> each.in("users").getForUpdate("other")),
        () ->
            ann.transact(each -> {
              each.in("users").put("other", "v");
              return true;
            }),
        () -> ann.keyspaces().list(),
        () -> ann.keyspaces().describe("default"),
        () ->
            ann.auth()
                .revokePermission(
                    "ann", ByteString.copyFromUtf8("app/"), ByteString.copyFromUtf8("app0")),
        () -> client("ann", "default").placement().split(2),
        () -> client("ann", "default").kv().get("app/1"),
        () -> bob.kv().get("app/1"),
        () -> bob.keyspaces().describe("users"));
    assertThatThrownBy(
            () -> {
              try (var watcher = ann.watch().prefix("a")) {
                SplitLoad.events(1, () -> watcher.poll(PATIENCE));
              }
            })
        .hasMessageContaining("permission denied");

    succeed("--keyspace=users role grant-permission bob --prefix read app/");
    assertThat(bob.kv().get("app/1")).isPresent();
    denied(() -> bob.kv().put("app/1", "w"), () -> bob.lease().grant(10));
    succeed("--keyspace=users role revoke-permission bob --prefix app/");
    assertThat(bob.auth().role("bob").getPermList()).isEmpty();

    succeed("keyspace drop users");
    succeed("keyspace create users --shards=1");
    denied(() -> client("ann", "users").kv().get("app/1"));
  }

  @Test
  final void a_snapshot_needs_the_permission_for_its_range_and_outlasts_a_split() throws Exception {
    var ann = create("snapshots", 2);
    int keys = KeyScan.PAGE + 10;
    IntStream.range(0, keys)
        .mapToObj(i ->
            ann.kv()
                .putAsync(
                    PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("app/" + i)).build()))
        .toList()
        .forEach(CompletableFuture::join);

    var scan = ann.kv().scanSnapshot(PrefixRange.of("app/"));
    ann.kv().put("app/later", "v");
    succeed("shard split " + shards("snapshots").getFirst());

    assertThat(scan).hasSize(keys);
    try (var watcher = ann.watch().after(scan)) {
      assertThat(watcher.next().getEvents(0).getKv().getKey().toStringUtf8())
          .isEqualTo("app/later");
    }
    var other = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("other")).build();
    denied(
        () -> ann.kv().scanSnapshot(PrefixRange.of("a")),
        () -> ann.kv().rangeSnapshot(other, scan.cursor()),
        () -> client("bob", "snapshots").kv().scanSnapshot(PrefixRange.of("app/")));
    assertThat(succeed("--keyspace=snapshots get --snapshot --prefix app/l"))
        .isEqualTo("app/later\nv\n");
    assertThat(run("--keyspace=snapshots get --snapshot --rev=2 app/1").err())
        .contains("omit --rev");
    var plain = run("--keyspace=snapshots export app/");
    var consistent = run("--keyspace=snapshots export --snapshot app/");
    assertThat(consistent.out()).hasLineCount(keys + 1).isEqualTo(plain.out());
    assertThat(consistent.err()).isEmpty();
    assertThat(plain.err()).contains("use --snapshot");
  }

  @Test
  final void an_election_without_a_tag_works_only_until_the_first_split() {
    var ann = create("single", 1);
    ann.kv().put("app/1", "v");

    assertThat(new Elections(ann).leader("app/jobs")).isEmpty();
    succeed("shard split " + shards("single").getFirst());
    Eventually.holds(
        "the name is rejected",
        PATIENCE,
        () ->
            catchThrowable(() -> new Elections(ann).leader("app/jobs"))
                instanceof ClientException.Rejected);
  }

  @Test
  final void a_lease_holds_keys_of_all_shards_until_it_ends() {
    var ann = create("leases", 4);
    long lease = ann.lease().grant(600).getID();
    ann.transact(each -> {
      List.of("app/a", "app/bb")
          .forEach(
              key -> each.in("leases").put(ByteString.copyFromUtf8(key), ByteString.EMPTY, lease));
      return true;
    });
    IntStream.range(0, 10).forEach(i -> put(ann, "app/" + i, lease));
    assertThat(ann.lease().timeToLive(lease, true).getKeysList()).hasSize(12);
    assertThat(ann.lease().keepAliveOnce(lease).getTTL()).isEqualTo(600);
    assertThat(ann.lease().list().getLeasesList()).hasSize(1);
    ann.lease().revoke(lease);
    assertThat(ann.kv().scanPrefix("app/")).isEmpty();
    assertThatThrownBy(() -> put(ann, "app/1", lease)).hasMessageContaining("lease not found");

    var owner = client("root", "leases");
    for (int i = 0; i < 6; i++) {
      long foreign = owner.lease().grant(600).getID();
      put(owner, "other", foreign);
      denied(() -> ann.lease().revoke(foreign), () -> ann.lease().timeToLive(foreign, true));
    }
    long foreign = owner.lease().grant(600).getID();
    put(owner, "other", foreign);
    for (long shard : shards("leases")) {
      var direct =
          channel(Map.of("concord-keyspace", "leases", "concord-shard", Long.toString(shard)));
      try {
        assertThatThrownBy(() ->
                LeaseGrpc.newBlockingStub(direct)
                    .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(foreign).build()))
            .hasMessageMatching(".*(permission denied|lease not found).*");
      } finally {
        direct.shutdownNow();
      }
    }
    assertThat(owner.kv().get("other")).isPresent();
  }

  @Test
  final void splits_under_load_lose_no_write_and_no_event() throws Exception {
    var ann = create("load", 1);
    int keys = Integer.getInteger("split.keys", 1100);
    IntStream.range(0, keys / 100)
        .boxed()
        .gather(
            Gatherers.mapConcurrent(
                16,
                first -> {
                  var batch = new KvBatch();
                  IntStream.range(0, 100)
                      .forEach(i -> batch.put("app/old/" + (100 * first + i), "v".repeat(100)));
                  return ann.kv().txn(batch);
                }))
        .forEach(_ -> {});
    long lease = ann.lease().grant(600).getID();
    IntStream.range(0, 10).forEach(i -> put(ann, "app/leased/" + i, lease));
    var oldKeys = ann.kv().scanPrefix("app/old/");
    var leased = ann.kv().scanPrefix("app/leased/");
    var etcd = channel(Map.of("concord-keyspace", "load"));
    try (var load = new SplitLoad(ann, etcd, "load")) {
      for (int i = 0; i < 2; i++) {
        load.awaitProgress();
        long start = System.nanoTime();
        assertThat(succeed("shard split " + shards("load").getLast())).contains("is split into");
        System.out.printf(
            "split of %d keys: %d ms%n", keys >> i, (System.nanoTime() - start) / 1_000_000);
      }
      load.awaitProgress();
      System.out.println(load.check());
    } finally {
      etcd.shutdownNow();
    }

    assertThat(shards("load")).hasSize(3);
    assertThat(oldKeys.stream().map(pair -> pair.getKey().toStringUtf8()).toList())
        .hasSize(keys)
        .isSorted()
        .doesNotHaveDuplicates();
    ann.lease().revoke(lease);
    try (var watcher = ann.watch().after(leased)) {
      assertThat(SplitLoad.events(10, () -> watcher.poll(PATIENCE))).doesNotHaveDuplicates();
    }
  }

  @Test
  final void an_idle_watch_outlasts_a_compaction_and_a_split() throws Exception {
    var ann = create("idle", 1);
    try (var watcher = ann.watch().after(ann.kv().scanPrefix("app/rare/"))) {
      ann.kv().put("app/rare/1", "v");
      assertThat(SplitLoad.events(1, () -> watcher.poll(PATIENCE))).containsExactly("app/rare/1");
      IntStream.range(0, 5).forEach(_ -> ann.kv().put("app/busy", "v"));
      succeed("keyspace compact idle");
      succeed("shard split " + shards("idle").getFirst());
      ann.kv().put("app/rare/2", "v");
      assertThat(SplitLoad.events(1, () -> watcher.poll(PATIENCE))).containsExactly("app/rare/2");
    }
  }

  @Test
  final void an_impossible_split_is_refused_with_its_reason() {
    assertThat(run("shard split 1").err()).contains("not sharded");
    assertThat(run("shard split 999").err()).contains("no such shard");
    assertThat(run("shard split one").err()).contains("is not a shard id");
    assertThat(run("shard split").err()).contains("one shard is needed");
  }

  /// A plain connection of `ann`, whose calls have these headers.
  private ManagedChannel channel(Map<String, String> given) {
    var all = new HashMap<>(given);
    all.put("token", root.auth().login("ann", "secret"));
    var headers = new Metadata();
    all.forEach((name, value) ->
        headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value));
    return ManagedChannelBuilder.forAddress("127.0.0.1", cluster.clientPort(cluster.size() - 1))
        .usePlaintext()
        .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
        .build();
  }
}
