package io.concordkv.cli.keyspace;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Etcdctl;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.transport.LoopbackPorts;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Keyspaces of three servers, with the clients of etcd and with `concord`.
final class KeyspaceProcessesIT {
  private static final ByteSequence KEY = ByteSequence.from("k", UTF_8);

  @RegisterExtension
  static final TestCluster NODES = TestCluster.of("keyspaces", 3, "--keyspace-domain=kv.example");

  private ConcordClient client(int member, String keyspace) {
    var options =
        ClientOptions.of(NODES.endpoint(member).toString()).withCallTimeout(Duration.ofSeconds(20));
    return ConcordClient.open(keyspace.isEmpty() ? options : options.withKeyspace(keyspace));
  }

  private void create(String name, int replicas) {
    try (var client = client(0, "")) {
      var settings = KeyspaceSettings.newBuilder().setReplicas(replicas).build();
      assertThat(client.keyspaces().create(name, settings).getName()).isEqualTo(name);
    }
  }

  private static <A> A await(CompletableFuture<A> future) {
    return future.orTimeout(20, TimeUnit.SECONDS).join();
  }

  private static String get(ConcordClient client) {
    return client.kv().get("k").orElseThrow().getValue().toStringUtf8();
  }

  @Test
  void a_new_keyspace_is_available_at_once_at_all_members() {
    create("new", 0);
    for (int i = 2; i >= 0; i--) {
      try (var client = client(i, "new")) {
        client.kv().put("k", "of " + i);
        assertThat(get(client)).isEqualTo("of " + i);
      }
    }
  }

  @Test
  void members_without_a_replica_pass_calls_on() {
    create("one", 1);
    for (int i = 0; i < 3; i++) {
      try (var client = client(i, "one")) {
        client.kv().put("k", "of " + i);
        assertThat(get(client)).isEqualTo("of " + i);
      }
    }
    for (int i = 0; i < 3; i++) {
      var events = new LinkedBlockingQueue<WatchResponse>();
      try (var jetcd = jetcd(i, "one");
          var _ =
              jetcd
                  .getWatchClient()
                  .watch(KEY, WatchOption.builder().withRevision(1).build(), events::add)) {
        assertThat(events.poll(20, TimeUnit.SECONDS)).isNotNull();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
  }

  /// The new replica is first empty, and then a learner. Clients of its member notice neither.
  @Tag("long")
  @Test
  void a_member_serves_a_keyspace_while_its_replica_arrives() {
    create("moved", 2);
    var placement = NODES.client().placement();
    var shard = NODES.client().keyspaces().describe("moved").getShards(0);
    int target = 0;
    while (shard.getPlacementList().contains(memberId(target))) {
      target++;
    }
    long arriving = memberId(target);
    var local =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setSerializable(true)
            .build();
    try (var client = client(target, "moved")) {
      client.kv().put("k", "v");
      placement.move(shard.getId(), shard.getPlacement(0), arriving);
      Eventually.holds(
          "the new replica votes",
          Duration.ofSeconds(60),
          () -> {
            assertThat(client.kv().range(local).getCount()).isOne();
            client.kv().put("k", "v");
            return placement.shards().stream()
                .anyMatch(each ->
                    each.getId() == shard.getId() && each.getMembersList().contains(arriving));
          });
      assertThat(get(client)).isEqualTo("v");
    }
  }

  @Test
  void each_member_reports_a_full_keyspace() {
    var keyspaces = NODES.client().keyspaces();
    var small = KeyspaceSettings.newBuilder().setReplicas(1).setQuotaBytes(40_000).build();
    keyspaces.create("full", small);
    keyspaces.createSharded("full-shard", small, 2, Partitioning.getDefaultInstance());
    for (var name : List.of("full", "full-shard")) {
      // A call waits for the first election of a new shard, but a probe does not.
      Eventually.until(() -> http(0, name, "/health"), health -> health.startsWith("200"));
      try (var client = client(0, name)) {
        client.kv().put("k", "v".repeat(19_000));
        assertThatThrownBy(() -> client.kv().put("k", "v".repeat(30_000)))
            .hasMessageContaining("space exceeded");
      }
      var metrics = new StringBuilder();
      for (int i = 0; i < 3; i++) {
        assertThat(http(i, name, "/health")).startsWith("503").contains("\"ALARM NOSPACE\"");
        assertThat(http(i, name, "/health?exclude=NOSPACE")).startsWith("200");
        assertThat(http(i, name, "/readyz")).isEqualTo("200 ok\n");
        assertThat(http(i, "default", "/health")).startsWith("200");
        metrics.append(http(i, name, "/metrics"));
      }
      assertThat(metrics)
          .containsOnlyOnce("_alarm{alarm=\"NOSPACE\",keyspace=\"" + name + "\"} 1")
          .containsPattern("quota_used_ratio\\{keyspace=\"" + name + "\"} 0\\.[49]");
      var described = keyspaces.describe(name);
      assertThat(described.getAlarmsList()).containsExactly("NOSPACE");
      assertThat(described.getUsedBytes()).isBetween(19_000L, 20_000L);
      assertThat(described.getLimitBytes()).isEqualTo(40_000);
      assertThat(described.getUsedPercent()).isEqualTo(name.equals("full") ? 47 : 95);
    }
    var at = "--endpoints=" + NODES.endpoint(0);
    assertThat(run(at, "keyspace", "describe", "full")).contains("\"Alarms\" : \"NOSPACE\"");
    assertThat(run(at, "keyspace", "list", "-w", "table")).containsPattern("95% . NOSPACE");
    keyspaces.drop("full");
    keyspaces.drop("full-shard");
  }

  /// Returns the status and the body.
  private static String http(int member, String keyspace, String path) {
    var url = URI.create("http://127.0.0.1:" + NODES.clientPort(member) + path);
    var request = HttpRequest.newBuilder(url).header("concord-keyspace", keyspace).build();
    try (var http = HttpClient.newHttpClient()) {
      var response = await(http.sendAsync(request, HttpResponse.BodyHandlers.ofString()));
      return response.statusCode() + " " + response.body();
    }
  }

  private long memberId(int member) {
    try (var client = client(member, "")) {
      return client.cluster().members(false).getHeader().getMemberId();
    }
  }

  /// A client of etcd whose endpoint has a host name with the name of the keyspace.
  private Client jetcd(int member, String keyspace) {
    return Client.builder()
        .endpoints("http://127.0.0.1:" + NODES.clientPort(member))
        .authority(keyspace + ".kv.example")
        .build();
  }

  @Test
  void jetcd_uses_three_keyspaces_by_host_name() {
    var names = List.of("j1", "j2", "j3");
    for (var name : names) {
      create(name, 0);
      try (var jetcd = jetcd(0, name)) {
        await(jetcd.getKVClient().put(KEY, ByteSequence.from(name, UTF_8)));
      }
    }
    for (var name : names) {
      try (var jetcd = jetcd(1, name)) {
        assertThat(await(jetcd.getKVClient().get(KEY)).getKvs())
            .extracting(pair -> pair.getValue().toString(UTF_8))
            .containsExactly(name);
      }
    }
  }

  @Test
  void commands_create_use_and_drop_a_keyspace() {
    var endpoints = "--endpoints=" + NODES.endpoints();
    assertThat(run(endpoints, "keyspace", "create", "team-a", "--quota-bytes=1000000"))
        .isEqualTo("Keyspace team-a created\n");
    assertThat(run(endpoints, "--keyspace=team-a", "put", "k", "v")).isEqualTo("OK\n");
    assertThat(run(endpoints, "--keyspace=team-a", "get", "k")).isEqualTo("k\nv\n");
    assertThat(run(endpoints, "keyspace", "list")).startsWith("default\n").contains("team-a\n");
    assertThat(run(endpoints, "keyspace", "describe", "team-a"))
        .contains("\"QuotaBytes\" : 1000000");
    assertThat(run(endpoints, "keyspace", "drop", "team-a")).isEqualTo("Keyspace team-a dropped\n");
    var gone = LocalCommand.run(endpoints, "--keyspace=team-a", "get", "k");
    assertThat(gone.exit()).isNotZero();
    assertThat(gone.err()).contains("no keyspace");
  }

  @Test
  void commands_show_and_move_replicas() {
    var endpoints = "--endpoints=" + NODES.endpoints();
    create("placed", 1);
    var name =
        run(endpoints, "-w", "fields", "node", "list")
            .lines()
            .filter(line -> line.startsWith("\"Name\""))
            .map(line -> line.replaceAll(".* : \"|\"", ""))
            .findFirst()
            .orElseThrow();
    run(endpoints, "node", "label", name, "zone=a");
    var tooMany = LocalCommand.run(endpoints, "keyspace", "create", "five", "--replicas=5");
    assertThat(tooMany.exit()).isZero();
    assertThat(tooMany.err()).contains("too few copies: five has 3 of 5");
    assertThat(LocalCommand.run(endpoints, "keyspace", "list").err()).contains("five has 3 of 5");
    assertThat(LocalCommand.run(endpoints, "node", "list").err()).contains("too few copies");
    assertThat(run(endpoints, "shard", "list")).contains("3 of 5", name);
    assertThat(run(endpoints, "keyspace", "describe", "five")).contains(name);
    var refused = LocalCommand.run(endpoints, "node", "drain", name);
    assertThat(refused.exit()).isNotZero();
    assertThat(refused.err()).contains("would lose a copy", "five", "--force");
    run(endpoints, "keyspace", "alter", "placed", "--members=" + name);
    run(endpoints, "keyspace", "drop", "five");
    run(endpoints, "node", "drain", name, "--force");
    assertThat(run(endpoints, "node", "list")).contains("draining").contains("zone=a");
    assertThat(run(endpoints, "node", "accept", name)).isEqualTo(name + " accepts replicas\n");
    assertThat(run(endpoints, "node", "list")).doesNotContain("draining");
    assertThat(run(endpoints, "shard", "list")).contains("placed");
    run(endpoints, "shard", "balance", "--by=count");
    var wrong = LocalCommand.run(endpoints, "node", "drain", "nobody");
    assertThat(wrong.exit()).isNotZero();
    assertThat(wrong.err()).contains("there is no member \"nobody\"").contains(name);
    assertThat(run(endpoints, "keyspace", "drop", "placed", "--force"))
        .isEqualTo("Keyspace placed dropped\n");
  }

  @Test
  void the_table_of_the_status_has_all_members() {
    var table = run("--endpoints=" + NODES.endpoint(0), "status", "-w", "table");
    assertThat(table.lines()).hasSize(7).allMatch(line -> line.length() <= 100);
    assertThat(table).contains("n1", "n2", "n3", "follower").doesNotContain("QUOTA", "no answer");
  }

  @Test
  void a_physical_compaction_keeps_the_hash_at_its_revision() {
    create("hashed", 0);
    var endpoint = NODES.endpoint(0);
    try (var client = client(0, "hashed")) {
      assertThat(client.maintenance().hashKv(endpoint, 0).getHash()).isEqualTo(1084519789);
      // The hash takes several steps.
      for (int i = 0; i < 6; i++) {
        client.kv().put("k", "v".repeat(1 << 20));
      }
      long before = client.maintenance().hashKv(endpoint, 7).getHash();
      run(
          "--endpoints=" + endpoint,
          "--keyspace=hashed",
          "--command-timeout=20s",
          "compact",
          "7",
          "--physical");
      assertThat(client.maintenance().hashKv(endpoint, 7).getHash()).isEqualTo(before);
    }
  }

  private void createSharded(String name, int shards, int replicas) {
    try (var client = client(0, "")) {
      var settings = KeyspaceSettings.newBuilder().setReplicas(replicas).build();
      var created =
          client
              .keyspaces()
              .createSharded(name, settings, shards, Partitioning.getDefaultInstance());
      assertThat(created.getShardsCount()).isEqualTo(shards);
    }
  }

  @Tag("long")
  @Test
  void scans_and_watches_over_many_shards_outlive_a_member() {
    NODES.separate(1);
    createSharded("many", 6, 3);
    var prefix = GetOption.builder().isPrefix(true).build();
    var seen = ConcurrentHashMap.<String>newKeySet();
    var begun = new CompletableFuture<Boolean>();
    try (var jetcd = jetcd(0, "many");
        var _ =
            jetcd
                .getWatchClient()
                .watch(
                    KEY,
                    WatchOption.builder().isPrefix(true).withCreateNotify(true).build(),
                    response -> {
                      begun.complete(true);
                      response
                          .getEvents()
                          .forEach(event -> seen.add(event.getKeyValue().getKey().toString()));
                    })) {
      assertThat(await(begun)).isTrue();
      var written = new ArrayList<String>();
      for (int i = 0; i < 60; i++) {
        if (i == 20) {
          // It leads about two of the shards.
          NODES.kill(1);
        }
        var key = ByteSequence.from("k%02d".formatted(i), UTF_8);
        Eventually.holds(
            "the key is written",
            Duration.ofSeconds(30),
            () -> {
              try {
                var _ = await(jetcd.getKVClient().put(key, key));
                return true;
              } catch (CompletionException leaderless) {
                return false;
              }
            });
        written.add(key.toString());
        assertThat(await(jetcd.getKVClient().get(KEY, prefix)).getKvs())
            .extracting(pair -> pair.getKey().toString())
            .containsExactlyElementsOf(written);
      }
      Eventually.holds(
          "the watch has all events",
          Duration.ofSeconds(30),
          () -> seen.size() == written.size() && seen.containsAll(written));
    } finally {
      NODES.restart(1);
      NODES.server(1).awaitReady(TestCluster.READY);
    }
  }

  private static String run(String... arguments) {
    return LocalCommand.run(arguments).succeeded();
  }

  @Test
  void etcdctl_uses_three_keyspaces_by_port() {
    Etcdctl.assumePresent();
    var names = List.of("e1", "e2", "e3");
    names.subList(0, 2).forEach(name -> create(name, 0));
    // Some of its shards are on other members only.
    createSharded(names.getLast(), 5, 1);
    var ports = LoopbackPorts.free(names.size());
    var listen = new ArrayList<String>();
    for (int i = 0; i < names.size(); i++) {
      listen.add(names.get(i) + "=http://127.0.0.1:" + ports.get(i));
    }
    NODES.member(2).stop();
    NODES.settings(2, NODES.all(), "--keyspace-listen=" + String.join(",", listen));
    NODES.restart(2);
    NODES.member(2).awaitReady(TestCluster.READY);
    for (int i = 0; i < names.size(); i++) {
      var endpoint = "127.0.0.1:" + ports.get(i);
      Etcdctl.run(endpoint, "", List.of("put", "k", names.get(i))).succeeded();
    }
    for (int i = 0; i < names.size(); i++) {
      var endpoint = "127.0.0.1:" + ports.get(i);
      assertThat(Etcdctl.run(endpoint, "", List.of("get", "k")).succeeded())
          .isEqualTo("k\n" + names.get(i) + "\n");
      assertThat(Etcdctl.run(endpoint, "", List.of("member", "list")).succeeded())
          .contains(endpoint);
    }
    var sharded = "127.0.0.1:" + ports.getLast();
    for (var key : List.of("k3", "k1", "k4", "k2")) {
      Etcdctl.run(sharded, "", List.of("put", key, "v")).succeeded();
    }
    assertThat(Etcdctl.run(sharded, "", List.of("get", "--prefix", "--keys-only", "k")).succeeded())
        .isEqualTo("k\n\nk1\n\nk2\n\nk3\n\nk4\n\n");
    assertThat(Etcdctl.run(sharded, "", List.of("del", "--prefix", "k")).succeeded())
        .isEqualTo("5\n");
  }
}
