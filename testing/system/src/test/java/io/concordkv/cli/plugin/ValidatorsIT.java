package io.concordkv.cli.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@SuppressWarnings("NullAway.Init")
class ValidatorsIT {
  private static final String NUMBERS = " --set=schema={\"type\":\"integer\"}";

  @TempDir static Path directory;
  private static PluginMembers members;

  @BeforeAll
  static void start() throws IOException {
    members = new PluginMembers(directory, 3);
    FaultyPlugin.install(members.plugins(0).resolve("faulty"), 1);
    IntStream.range(0, 3).forEach(members::start);
    IntStream.range(0, 3).forEach(i -> client(i, "").kv().get("ready"));
    Eventually.holds(
        "all members have client URLs",
        PluginMembers.PATIENCE,
        () ->
            members
                    .run("member list")
                    .out()
                    .lines()
                    .filter(line -> line.contains(", started"))
                    .count()
                == 3);
  }

  @AfterAll
  static void stop() {
    members.close();
  }

  private static ConcordClient client(int member, String keyspace) {
    var options = members.options(member);
    return members.client(keyspace.isEmpty() ? options : options.withKeyspace(keyspace));
  }

  private static void refused(String text, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOf(ClientException.Rejected.class)
        .hasMessageContaining(text);
  }

  private static void commit(ConcordClient client, String keyspace, String key, String value) {
    client.transact(tx -> {
      tx.in(keyspace).put("beside", value);
      tx.in(keyspace).put(key, value);
      return true;
    });
  }

  @ParameterizedTest
  @CsvSource({"one,--replicas=1", "many,--shards=2"})
  void no_call_at_any_member_stores_an_invalid_value(String keyspace, String kind)
      throws Exception {
    members.run("keyspace create --transactions " + keyspace + " " + kind).succeeded();
    var created = members.run("validator create v --prefix=n/ --keyspace=" + keyspace + NUMBERS);
    assertThat(created.err()).isEmpty();
    var why = "validator v refuses the value";
    for (int member = 0; member < 3; member++) {
      var kv = client(member, keyspace).kv();
      var outside = client(member, "");
      kv.put("n/a", "1");
      kv.put("free", "x");
      kv.put(
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("n/a"))
              .setIgnoreValue(true)
              .build());
      commit(outside, keyspace, "n/a", "2");
      var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("n/a"));
      var inner = TxnRequest.newBuilder().addFailure(RequestOp.newBuilder().setRequestPut(put));
      refused(why, () -> kv.put("n/a", "1.5"));
      refused(why, () -> kv.txn(new KvBatch().put("n/a", "x")));
      refused(
          why,
          () ->
              kv.txn(
                  TxnRequest.newBuilder()
                      .addSuccess(RequestOp.newBuilder().setRequestTxn(inner))
                      .build()));
      refused(why, () -> commit(outside, keyspace, "n/a", "x"));
      try (var http = HttpClient.newHttpClient()) {
        var request =
            HttpRequest.newBuilder(URI.create(members.url(member) + "/v3/kv/put"))
                .header("concord-keyspace", keyspace)
                .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"bi9h\"}"));
        assertThat(http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body())
            .contains(why);
      }
      for (var key : List.of("n/a", "beside")) {
        assertThat(kv.get(key).orElseThrow().getValue().toStringUtf8()).isEqualTo("2");
      }
      outside.kv().put("n/a", "another keyspace");
    }
    assertThat(members.run("validator check v --keyspace=" + keyspace).succeeded())
        .contains("All 1 values");
  }

  @Test
  void one_invalid_value_at_any_place_refuses_the_whole_request() {
    var keyspaces = List.of("first", "second", "third");
    var keys = List.of("m/1", "m/2", "n/1", "n/2");
    for (var name : keyspaces) {
      members
          .run(
              "keyspace create --transactions "
                  + name
                  + (name.equals("second") ? " --shards=3" : ""))
          .succeeded();
      for (var prefix : List.of("m", "n")) {
        members
            .run(
                "validator create %s --prefix=%1$s/ --keyspace=%s".formatted(prefix, name)
                    + NUMBERS)
            .succeeded();
      }
    }
    var client = client(1, "first");
    Consumer<String> commit =
        invalid ->
            client.transact(tx -> {
              keyspaces.forEach(name ->
                  keys.forEach(
                      key -> tx.in(name).put(key, invalid.equals(name + key) ? "x" : "1")));
              return true;
            });
    commit.accept("none");
    for (var invalid : keys) {
      keyspaces.forEach(name -> refused(invalid, () -> commit.accept(name + invalid)));
      var batch = new KvBatch();
      keys.forEach(key -> batch.put(key, key.equals(invalid) ? "x" : "1"));
      refused(invalid, () -> client.kv().txn(batch));
    }
    var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("n/1")).build();
    for (var option :
        List.of(
            put.toBuilder().setPrevKv(true),
            put.toBuilder().setIgnoreLease(true),
            put.toBuilder().setLease(7))) {
      refused("refuses the value", () -> client.kv().put(option.build()));
    }
  }

  @Test
  void commands_create_check_replace_and_drop_a_validator() throws IOException {
    var file =
        Files.writeString(directory.resolve("s.json"), "\uFEFF{\r\n\"type\": \"object\"}\r\n");
    members.run("put c/old 1").succeeded();
    for (int i = 0; i < 2; i++) {
      members.run("validator create c --prefix=c/ --set=schema=@" + file).succeeded();
    }
    assertThat(members.run("validator list -w json").succeeded()).contains("json-schema", "object");
    var checked = members.run("validator check c");
    assertThat(checked.out()).isEqualTo("c/old: integer found, object expected\n");
    assertThat(checked.exit()).isEqualTo(1);
    assertThat(members.run("validator create c --prefix=c/" + NUMBERS).err()).contains("--replace");
    members.run("validator create c --replace --prefix=c/" + NUMBERS).succeeded();
    assertThat(members.run("put c/new {}").err()).contains("integer expected");
    members.run("validator drop c").succeeded();
    members.run("put c/new {}").succeeded();
    assertThat(members.run("validator drop c").err()).contains("no validator c");
    assertThat(members.run("validator create c --prefix=c/ --set=shema={}").err())
        .contains("no setting shema");
    assertThat(members.run("validator create c --prefix=c/ --plugin=../plugins0/faulty").err())
        .contains("a name has");
    assertThat(members.run("validator create c --prefix=c/ --plugin=ldap").err())
        .contains("WriteValidator");
  }

  @Test
  void the_permission_is_checked_first() {
    for (var command :
        List.of(
            "keyspace create tenant --transactions",
            "validator create v --prefix=" + NUMBERS,
            "user add root:r",
            "user grant-role root root",
            "user add ann:a",
            "role add app",
            "role grant-permission app write own",
            "role grant-permission app write beside",
            "user grant-role ann app",
            "auth enable")) {
      members.run(command + " --keyspace=tenant").succeeded();
    }
    var ann = members.client(members.options(1).withKeyspace("tenant").withUser("ann", "a"));
    ann.kv().put("own", "1");
    commit(ann, "tenant", "own", "1");
    refused("refuses", () -> ann.kv().put("own", "x"));
    refused("permission denied", () -> ann.kv().put("other", "x"));
    refused("permission denied", () -> commit(ann, "tenant", "other", "x"));
    refused("permission denied", () -> ann.validators().drop("v"));
    refused("permission denied", () -> ann.validators().list());
    refused("user name is empty", () -> client(1, "tenant").kv().put("own", "x"));
    members.run("keyspace drop tenant").succeeded();
  }

  @Test
  void a_faulty_or_missing_plugin_stops_only_its_own_writes() throws IOException {
    members.run("validator create f --prefix=f/ --plugin=faulty").succeeded();
    members.run("validator create g --prefix=g/" + NUMBERS).succeeded();
    var kv = client(0, "").kv();
    kv.put("f/a", "org.slf4j.Logger");
    refused(
        "plugin faulty: java.lang.ClassNotFoundException",
        () -> kv.put("f/a", "tools.jackson.core.JsonParser"));
    refused("plugin faulty: java.lang.StackOverflowError", () -> kv.put("f/a", "error"));
    var put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("f/a"))
            .setValue(ByteString.copyFromUtf8("hang"))
            .build();
    var hanging = IntStream.range(0, 20).mapToObj(_ -> kv.putAsync(put)).toList();
    Eventually.holds(
        "the plugin hangs", PluginMembers.PATIENCE, () -> Boolean.getBoolean(FaultyPlugin.HANGS));
    kv.put("g/a", "1");
    kv.put("free", "x");
    hanging.forEach(each ->
        assertThatThrownBy(each::join).hasMessageContaining("plugin faulty: no response within"));
    kv.put("f/a", "java.lang.String");

    var lacking = client(1, "").kv();
    refused("plugin faulty: there is no such folder", () -> lacking.put("f/a", "java.lang.String"));
    lacking.put("free", "x");
    lacking.delete("f/a");
    FaultyPlugin.install(members.plugins(1).resolve("faulty"), 1);
    lacking.put("f/a", "java.lang.String");
  }

  @Test
  @Tag("long")
  void a_validator_outlives_a_split_and_a_restoration() {
    members.run("keyspace create grown --shards=1").succeeded();
    members.run("validator create v --prefix=n/ --keyspace=grown" + NUMBERS).succeeded();
    var client = client(1, "");
    long shard = client.keyspaces().describe("grown").getShards(0).getId();
    var split = CompletableFuture.supplyAsync(() -> members.run("shard split " + shard));
    do {
      commit(client, "grown", "n/a", "1");
      refused("validator v refuses", () -> commit(client, "grown", "n/a", "x"));
    } while (!split.isDone());
    split.join().succeeded();
    var backups = directory.resolve("backups");
    members.run("backup save --yes " + backups).succeeded();
    members.run("backup restore --keyspace=grown --as=copy " + backups).succeeded();
    for (var keyspace : List.of("grown", "copy")) {
      refused("validator v refuses", () -> client(2, keyspace).kv().put("n/a", "x"));
    }
  }

  @Test
  void a_member_without_the_quorum_of_default_serves_only_keyspaces_without_validators(
      @TempDir Path own) throws IOException {
    try (var cluster = new PluginMembers(own, 3)) {
      IntStream.range(0, 3).forEach(cluster::start);
      Eventually.holds(
          "all members have started",
          PluginMembers.PATIENCE,
          () -> cluster.run("member list").out().split(", started", -1).length == 4);
      for (var name : List.of("checked", "free")) {
        cluster.run("keyspace create --replicas=1 " + name).succeeded();
        cluster.run("keyspace alter " + name + " --members=n0").succeeded();
        Eventually.holds(
            "only n0 has the keyspace",
            PluginMembers.PATIENCE,
            () ->
                cluster
                    .run("shard list")
                    .out()
                    .lines()
                    .anyMatch(line -> line.contains(name) && !line.matches(".*\\bn[12]\\b.*")));
      }
      cluster.run("validator create v --prefix=n/ --keyspace=checked" + NUMBERS).succeeded();

      cluster.member(2).stop();
      assertThat(cluster.run("validator create v --prefix=n/ --keyspace=free" + NUMBERS).err())
          .contains("needs all members, but n2 did not respond");
      assertThat(cluster.run("validator list --keyspace=free").succeeded()).doesNotContain("n/");
      cluster.run("validator create w --prefix=m/ --keyspace=checked" + NUMBERS).succeeded();

      cluster.member(1).stop();
      var put = "put k v --command-timeout=3s --keyspace=";
      Eventually.holds(
          "it stops trusting its validators",
          PluginMembers.PATIENCE,
          () -> cluster.run(put + "checked").exit() != 0);
      Eventually.holds(
          "it serves the other keyspace",
          PluginMembers.PATIENCE,
          () -> cluster.run(put + "free").exit() == 0);
      assertThat(cluster.run(put + "checked").exit()).isNotZero();
    }
  }

  @Test
  void a_setting_without_effect_is_refused() {
    var create = "validator create unused --prefix=unused/" + NUMBERS;
    assertThat(members.run(create + NUMBERS).err()).contains("schema is given twice");
    assertThat(members.run(create + " --set=check-formats=").err()).contains("needs NAME=VALUE");
  }

  /// The write waits at the member while it has no leader, and so cannot know the validator.
  @Test
  @Tag("long")
  void a_member_that_was_down_learns_a_validator_before_its_first_write() {
    // The first declaration of a cluster needs all members.
    members.run("validator create early --prefix=early/" + NUMBERS).succeeded();
    members.member(2).stop();
    assertThat(members.run("validator create late --prefix=late/" + NUMBERS).err())
        .contains("member n2 did not confirm");
    members.member(1).stop();
    members.member(0).stop();
    members.start(2);
    var channel =
        NettyChannelBuilder.forTarget(URI.create(members.url(2)).getAuthority())
            .usePlaintext()
            .build();
    try {
      var key = ByteString.copyFromUtf8("late/a");
      var put = KVGrpc.newFutureStub(channel).put(PutRequest.newBuilder().setKey(key).build());
      var _ =
          KVGrpc.newBlockingStub(channel)
              .range(RangeRequest.newBuilder().setKey(key).setSerializable(true).build());
      members.start(0);
      members.start(1);
      assertThatThrownBy(put::get).hasMessageFindingMatch("validator late refuses|timed out");
      assertThat(client(0, "").kv().get("late/a")).isEmpty();
    } finally {
      channel.shutdownNow();
    }
  }
}
