package io.concordkv.cli.tenant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientOptions;
import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.Write;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Two members. The tenant `a` has its only replica on the second one, so the first passes its
/// calls on, and those of the sharded keyspace `parts`. The keyspace `open` admits each client that
/// is not bound.
final class BoundCertificatesIT {
  private static final String CONFINED = "the client certificate is bound to one keyspace";
  private static final String BLOCKED = "was unbound, or its keyspace was dropped";
  private static final String HOST = "127.0.0.1";
  private static final String KEYSPACE = "concord-keyspace";

  @RegisterExtension
  static final TestCluster NODES =
      TestCluster.of(
              "bound-certificates",
              2,
              "--bcrypt-cost=4",
              "--balancing=off",
              "--keyspace-domain=kv.example")
          .withTls()
          .withUsers();

  private static CertifiedClient client(int member, String name) {
    return CertifiedClient.at(NODES, member, name);
  }

  @BeforeAll
  static void createTenants() {
    NODES.ok("node drain n1");
    NODES.ok("tenant create a --certificate-name=api-a --replicas=1");
    NODES.ok("keyspace create parts --shards=2 --replicas=1");
    NODES.ok("node accept n1");
    NODES.ok("keyspace alter a --members=n2");
    NODES.ok("keyspace alter a --transactions --root-password=tenant");
    NODES.ok("tenant create b --certificate-name=api-b");
    NODES.ok("keyspace create bare --transactions");
    NODES.ok("put owner cluster");
    client(0, "api-a").ok("put owner a");
    client(0, "api-b").ok("put owner b");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void a_certificate_has_all_calls_of_an_api_server_in_its_keyspace(int member) throws Exception {
    var a = client(member, "api-a");
    assertThat(a.owner()).isEqualTo("a");
    assertThat(client(member, "api-b").owner()).isEqualTo("b");
    assertThat(a.ok("--keyspace=a get owner")).endsWith("a");
    a.ok("endpoint status");
    a.ok("endpoint health");
    a.ok("watchers");
    assertThat(a.ok("member list")).contains(NODES.url(1));
    var options =
        ClientOptions.of(NODES.url(member))
            .withCallTimeout(TestCluster.READY)
            .withTls(NODES.certificates().settingsOf("api-a"));
    var client = NODES.client(options);
    assertThat(client.lease().keepAliveOnce(client.lease().grant(60).getID()).getTTL())
        .isPositive();
    long revision = client.kv().put("watched", "1").getHeader().getRevision();
    try (var watcher = client.watch().key("watched", revision)) {
      assertThat(watcher.next().getEventsList()).hasSize(1);
    }
    a.ok("compact " + revision);
    var _ = client.internal().store().commit(commit("a", member));
    assertThat(client.kv().get("committed")).isPresent();
    for (var other : List.of("bare", "default", "b")) {
      assertThatThrownBy(() -> client.internal().store().commit(commit(other, member)))
          .hasMessageContaining(CONFINED);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void the_root_of_the_cluster_sees_its_usage_and_alarms_but_not_its_values(int member) {
    assertThat(NODES.runAt(member, "--keyspace=a du").succeeded()).contains("total");
    assertThat(client(member, "root").ok("--keyspace=a du")).contains("total");
    NODES.runAt(member, "--keyspace=a alarm disarm").succeeded();
    assertThat(NODES.runAt(member, "--keyspace=a get owner").err())
        .contains("authentication failed", "If the keyspace a has its own users");
    assertThat(client(member, "root").run("--keyspace=a get owner").err())
        .contains("user name is empty", "use a certificate that is bound to it");
    for (var line : List.of("du", "alarm list")) {
      assertThat(client(member, "stranger").run("--keyspace=a " + line).exit()).isEqualTo(1);
      assertThat(client(member, "api-b").run("--keyspace=a " + line).err()).contains(CONFINED);
    }
    assertThat(client(member, "api-a").ok("du")).contains("total");
    var options = ClientOptions.of(NODES.url(member)).withCallTimeout(TestCluster.READY);
    var own = NODES.client(options.withTls(NODES.certificates().settingsOf("api-a")));
    var alarm = AlarmMember.newBuilder().setAlarm(AlarmType.CORRUPT).setMemberID(1).build();
    assertThatThrownBy(() -> own.maintenance().raise(alarm)).hasMessageContaining("cannot raise");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void a_user_of_default_is_that_user_in_a_sharded_keyspace(int member) throws Exception {
    var name = "shopper" + member;
    var root = client(member, "root");
    root.ok("user add " + name + " --no-password");
    root.ok("role add " + name);
    root.ok("user grant-role " + name + " " + name);
    root.ok("--keyspace=parts role grant-permission " + name + " --prefix readwrite cart/");
    root.ok("--keyspace=parts put owner parts");
    assertThat(root.ok("--keyspace=parts du")).contains("total");
    assertThat(root.ok("--keyspace=parts watchers")).doesNotContain("n1", "n2");

    var options = ClientOptions.of(NODES.url(member)).withCallTimeout(TestCluster.READY);
    var tls = NODES.certificates().settingsOf(name);
    var shopper = NODES.client(options.withTls(tls).withKeyspace("parts"));
    try (var watcher = shopper.watch().key("cart/1", 1)) {
      var _ = shopper.kv().put("cart/1", name);
      assertThat(watcher.next().getEventsList()).isNotEmpty();
    }
    var _ = shopper.lease().revoke(shopper.lease().grant(60).getID());
    assertThat(client(member, name).ok("--keyspace=parts get cart/ --prefix")).contains(name);
    for (var denied : List.of(name, "stranger")) {
      assertThat(client(member, denied).run("--keyspace=parts get owner").err())
          .contains("permission denied");
    }
    for (var mark : List.of("grpcgateway-accept", "concord-passed-on")) {
      assertThat(root.put(HOST, "k", KEYSPACE, "parts", mark, "")).contains("user name is empty");
    }
    assertThat(
            root.request(HttpClient.Version.HTTP_2, "/v3/kv/put?keyspace=parts", "{'key':'aw=='}"))
        .contains("user name is empty");
  }

  @Test
  void a_bound_or_blocked_certificate_is_not_its_namesake_in_a_sharded_keyspace() {
    NODES.ok("tenant bind b --certificate-name=namesake");
    NODES.ok("user add namesake --no-password");
    NODES.ok("user grant-role namesake root");
    var members = List.of(client(0, "namesake"), client(1, "namesake"));
    for (var at : members) {
      assertThat(at.put(HOST, "k", KEYSPACE, "parts")).contains(CONFINED);
      assertThat(at.put("parts.kv.example", "k")).contains(CONFINED);
    }
    NODES.ok("tenant unbind --certificate-name=namesake");
    for (var at : members) {
      Eventually.until(() -> at.put(HOST, "k", KEYSPACE, "parts"), why -> why.contains(BLOCKED));
    }
    assertThat(NODES.ok("--keyspace=parts get k")).isEmpty();
  }

  @Test
  void a_mistyped_or_shared_name_is_refused() {
    for (var name : List.of("CN=c", "/CN=c", "subject=CN = c", "c ")) {
      assertThat(NODES.refused("tenant create c", "--certificate-name=" + name)).contains("alone");
    }
    NODES.ok("tenant bind b --certificate-name=shared");
    NODES.ok("user add shared:secret");
    assertThat(NODES.refused("tenant unbind --certificate-name=shared --forget"))
        .contains("default has a user with this name");
    NODES.ok("user delete shared");
    assertThat(NODES.refused("auth disable")).contains("Unbind their certificates");
    NODES.ok("tenant unbind --certificate-name=shared --forget");
  }

  private static CommitRequest commit(String keyspace, int number) {
    var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("committed"));
    return CommitRequest.newBuilder()
        .setIdempotencyKey(ByteString.copyFromUtf8("%016d".formatted(number)))
        .addWrites(Write.newBuilder().setKeyspace(keyspace).setPut(put))
        .build();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void no_header_host_or_login_leads_it_elsewhere(int member) {
    var a = client(member, "api-a");
    for (var other : List.of("bare", "default", "b", "unknown")) {
      assertThat(a.put(HOST, "escaped", KEYSPACE, other)).contains(CONFINED);
      assertThat(a.put(HOST, "escaped", KEYSPACE, other, "concord-passed-on", ""))
          .contains(CONFINED);
    }
    assertThat(a.put("bare.kv.example", "escaped")).contains(CONFINED);
    assertThat(a.put("a.kv.example", "by-host")).isEqualTo("OK");
    assertThat(a.put(HOST, "escaped", "concord-passed-on", "")).contains("user name is empty");
    assertThat(a.put(HOST, "escaped", "grpcgateway-accept", "")).contains("user name is empty");
    var root = "--user=root:" + TestCluster.PASSWORD;
    assertThat(a.run(root + " get owner").err()).contains("authentication failed");
    assertThat(a.run(root + " --keyspace=default get owner").err()).contains(CONFINED);
    assertThat(a.ok("--user=root:tenant get owner")).endsWith("a");
    for (var line : List.of("keyspace list", "tenant list", "member remove 1")) {
      assertThat(a.run(line).err()).as(line).contains(CONFINED);
    }
    assertThat(NODES.ok("--keyspace=bare get escaped")).isEmpty();
    assertThat(NODES.ok("get escaped")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void other_certificates_of_the_authority_stay_out(int member) {
    for (var name : List.of("stranger", "root")) {
      for (var line : List.of("get owner", "put owner x")) {
        assertThat(client(member, name).run("--keyspace=a " + line).err())
            .as("%s: %s", name, line)
            .contains("user name is empty");
      }
    }
    assertThat(client(member, "api-b").run("--keyspace=a get owner").err()).contains(CONFINED);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void over_http_it_selects_the_keyspace_and_proves_no_user(int member) throws Exception {
    var a = client(member, "api-a");
    var range = "{'key':'b3duZXI='}";
    for (var version : HttpClient.Version.values()) {
      assertThat(a.request(version, "/health", "")).startsWith("200");
      assertThat(a.request(version, "/metrics", "")).startsWith("403");
      assertThat(a.request(version, "/v3/kv/range", range)).contains("user name is empty");
      assertThat(a.request(version, "/v3/kv/range", range, KEYSPACE, "bare")).contains(CONFINED);
      assertThat(a.request(version, "/v3/kv/range?keyspace=bare", range)).contains(CONFINED);
    }
    var http = HttpClient.Version.HTTP_1_1;
    var read = "{'ranges':[{'keyspace':'open','key':'aw=='}]}";
    assertThat(a.request(http, "/v3/concordkv/store/read", read)).contains(CONFINED);
    assertThat(a.request(http, "/v3/concordkv/keyspaces/resetroot", "{'name':'a','password':'x'}"))
        .contains(CONFINED);
    var token =
        a.request(http, "/v3/auth/authenticate", "{'name':'root','password':'tenant'}")
            .replaceFirst("(?s).*\"token\":\"([^\"]*)\".*", "$1");
    assertThat(a.request(http, "/v3/kv/range", range, "Authorization", token))
        .contains("\"value\":\"YQ==\"");
    var client = a.http(http);
    try {
      assertThat(watchByWebSocket(client, member, "bare").poll(60, TimeUnit.SECONDS))
          .contains(CONFINED);
    } finally {
      client.shutdownNow();
    }
  }

  /// Returns the received messages, and then `closed`.
  private static BlockingQueue<String> watchByWebSocket(
      HttpClient client, int member, String keyspace, String... tokens) {
    var received = new LinkedBlockingQueue<String>();
    var listener =
        new WebSocket.Listener() {
          @Override
          public @Nullable CompletionStage<?> onText(
              WebSocket socket, CharSequence text, boolean last) {
            received.add(text.toString());
            socket.request(1);
            return null;
          }

          @Override
          public @Nullable CompletionStage<?> onClose(WebSocket socket, int status, String why) {
            received.add("closed");
            return null;
          }

          @Override
          public void onError(WebSocket socket, Throwable error) {
            received.add("closed");
          }
        };
    var uri = URI.create("wss://" + NODES.address(member) + "/v3/watch?keyspace=" + keyspace);
    var builder = client.newWebSocketBuilder();
    Stream.of(tokens).forEach(token -> builder.header("Authorization", token));
    var socket = builder.buildAsync(uri, listener).join();
    var _ = socket.sendText("{\"create_request\":{\"key\":\"aw==\"}}", true);
    return received;
  }

  @Test
  void a_first_binding_ends_the_streams_in_other_keyspaces() throws Exception {
    var client = client(0, "late").http(HttpClient.Version.HTTP_1_1);
    try {
      var token = NODES.client().auth().login("root", TestCluster.PASSWORD);
      var received = watchByWebSocket(client, 0, "bare", token);
      assertThat(received.poll(60, TimeUnit.SECONDS)).contains("\"created\":true");
      NODES.ok("tenant bind b --certificate-name=late");
      assertThat(received.poll(60, TimeUnit.SECONDS)).isEqualTo("closed");
    } finally {
      client.shutdownNow();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void unbinding_ends_the_watches_and_blocks_the_certificate(int member) throws Exception {
    var name = "leaving" + member;
    NODES.ok("tenant bind a --certificate-name=" + name);
    var leaving = client(member, name);
    // The replica ends all its streams, since the member that has passed one on may lag.
    var channels = List.of(leaving.channel(HOST), client(member, "api-a").channel(HOST));
    try {
      var watches =
          channels.stream().map(each -> WatchGrpc.newBlockingV2Stub(each).watch()).toList();
      var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
      for (var watch : watches) {
        var _ = watch.write(WatchRequest.newBuilder().setCreateRequest(create).build());
        assertThat(watch.read(60, TimeUnit.SECONDS))
            .matches(first -> first.getCreated() && !first.getCanceled());
      }

      NODES.ok("tenant unbind --certificate-name=" + name);

      for (var watch : watches) {
        assertThatThrownBy(() -> watch.read(60, TimeUnit.SECONDS))
            .isInstanceOf(StatusException.class);
      }
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
    Eventually.until(leaving::owner, error -> error.contains(BLOCKED));
    assertThat(leaving.put(HOST, "escaped", KEYSPACE, "bare")).contains(BLOCKED);
    assertThat(leaving.request(HttpClient.Version.HTTP_2, "/metrics", "")).startsWith("403");
    assertThat(NODES.ok("tenant list")).contains(name + ", (blocked), -", "api-a, a, root");

    NODES.ok("tenant unbind --forget --certificate-name=" + name);
    assertThat(leaving.put(HOST, "forgotten", KEYSPACE, "bare")).contains("the keyspace is closed");
  }

  @Test
  void the_certificate_of_a_dropped_keyspace_reaches_neither_default_nor_the_next_owner() {
    NODES.ok("tenant create reused --certificate-name=first");
    NODES.ok("keyspace drop reused");
    NODES.ok("user add first --no-password");
    NODES.ok("user grant-role first root");
    assertThat(client(0, "first").owner()).contains(BLOCKED);

    NODES.ok("tenant create reused --certificate-name=second");
    client(1, "second").ok("put owner second");
    assertThat(client(1, "first").owner()).contains(BLOCKED);
    assertThat(NODES.refused("tenant create reused --certificate-name=first"))
        .contains("exists, and this certificate is not bound to it");
  }

  @Test
  void a_closed_keyspace_without_users_gives_it_no_login_to_default() {
    NODES.ok("keyspace create shut");
    assertThat(NODES.refused("tenant bind shut --certificate-name=early"))
        .contains("has no authentication");
    var early = client(0, "early");
    assertThat(early.owner()).contains("the keyspace is closed");
    assertThat(early.run("--user=root:" + TestCluster.PASSWORD + " get owner").err())
        .contains("the keyspace is closed");
  }

  @Test
  void a_bound_certificate_has_the_permissions_of_its_user() {
    var bind = "tenant bind b --certificate-name=viewer --as-user=reader";
    var early = NODES.run(bind);
    assertThat(early.exit()).isEqualTo(7);
    assertThat(early.err()).contains("has no user reader");
    List.of(
            "user add reader --no-password",
            "role add read",
            "role grant-permission read read owner",
            "user grant-role reader read")
        .forEach(client(0, "api-b")::ok);
    NODES.ok(bind);
    assertThat(client(1, "viewer").owner()).isEqualTo("b");
    assertThat(client(1, "viewer").put(HOST, "owner")).contains("permission denied");
    assertThat(NODES.refused("tenant create b --certificate-name=viewer"))
        .contains("user grant-role reader root");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void a_binding_to_another_user_ends_the_watches(int member) throws Exception {
    var name = "demoted" + member;
    client(0, "api-a").ok("user add " + name + " --no-password");
    NODES.ok("tenant bind a --certificate-name=" + name);
    var demoted = client(member, name);
    var channel = demoted.channel(HOST);
    try {
      var watch = WatchGrpc.newBlockingV2Stub(channel).watch();
      var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
      var _ = watch.write(WatchRequest.newBuilder().setCreateRequest(create).build());
      assertThat(watch.read(60, TimeUnit.SECONDS))
          .matches(first -> first.getCreated() && !first.getCanceled());
      NODES.ok("tenant bind a --certificate-name=" + name + " --as-user=" + name);
      assertThatThrownBy(() -> watch.read(60, TimeUnit.SECONDS))
          .isInstanceOf(StatusException.class);
    } finally {
      channel.shutdownNow();
    }
    Eventually.until(demoted::owner, error -> error.contains("permission denied"));
  }

  @Test
  void the_command_can_be_repeated_and_refuses_bindings_that_harm_others() {
    assertThat(NODES.ok("tenant create b --certificate-name=api-b --quota-bytes=50000000"))
        .contains("is ready", "--etcd-servers=", NODES.url(0), NODES.url(1));
    assertThat(NODES.ok("keyspace describe b")).contains("50000000");
    assertThat(NODES.ok("tenant create a --certificate-name=api-a -w json"))
        .contains("\"keyspace\":\"a\"", "\"" + NODES.url(1) + "\"");
    assertThat(client(0, "api-a").ok("--user=root:tenant get owner")).endsWith("a");
    for (var taken : List.of("root", "client", "server")) {
      assertThat(NODES.refused("tenant create c --certificate-name=" + taken))
          .contains("would lose its access");
    }
    assertThat(NODES.refused("tenant create c --certificate-name=api-a"))
        .contains("bound to the keyspace a");
    assertThat(NODES.refused("tenant create c --certificate-name=x --quota-bytes=-1"))
        .contains("setting");
    assertThat(NODES.ok("keyspace list").lines()).doesNotContain("c");
    assertThat(client(0, "stranger").run("tenant bind a --certificate-name=stranger").exit())
        .isOne();
    assertThat(client(0, "stranger").owner()).doesNotContain("cluster").isNotEqualTo("a");
  }
}
