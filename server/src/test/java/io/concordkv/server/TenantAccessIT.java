package io.concordkv.server;

import static io.concordkv.server.TenantCalls.KEY;
import static io.concordkv.server.TenantCalls.addRoot;
import static io.concordkv.server.TenantCalls.channelTo;
import static io.concordkv.server.TenantCalls.commit;
import static io.concordkv.server.TenantCalls.enableUsers;
import static io.concordkv.server.TenantCalls.login;
import static io.concordkv.server.TenantCalls.put;
import static io.concordkv.server.TenantCalls.reset;
import static io.concordkv.server.TenantCalls.save;
import static io.concordkv.server.TenantCalls.watch;
import static io.concordkv.server.TenantCalls.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.edge.keyspace.KeyspaceRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.authpb.UserAddOptions;
import io.concordkv.proto.etcdserverpb.AlarmRequest;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.etcdserverpb.AuthDisableRequest;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.ClusterGrpc;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.v1.AlterKeyspaceRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ListConnectionsRequest;
import io.concordkv.proto.v1.ListKeyspacesRequest;
import io.concordkv.proto.v1.ListWatchersRequest;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v3electionpb.ElectionGrpc;
import io.concordkv.proto.v3lockpb.LockGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Keyspaces of tenants on a server that has users, and a port for the keyspace `ported`. Each test
/// has keyspaces of its own.
final class TenantAccessIT {
  @TempDir private static Path directory;
  private static LiveServer server;
  private static ManagedChannel channel;
  private static ManagedChannel ported;

  /// The token of the cluster's root.
  private static String root;

  /// A watch without a login, from before the cluster had authentication.
  private static Iterator<?> earlyWatch;

  @BeforeAll
  static void start() {
    var port = ListenAddress.plain(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    server =
        LiveServer.open(
            directory,
            NodeConfig.DEFAULT,
            config ->
                config
                    .listen(List.of(port, port.withKeyspace("ported")))
                    .auth(new AuthOptions(4, Duration.ofHours(1), null, Map.of(), false))
                    .keyspaces(new KeyspaceRules("kv.example", null)));
    channel = channelTo(server.port()).build();
    ported = channelTo(server.port("ported")).build();
    for (var early : List.of("early", "taken")) {
      var request = CreateKeyspaceRequest.newBuilder().setName(early);
      request.getSettingsBuilder().setTransactions(true);
      var _ = KeyspacesGrpc.newBlockingStub(channel).create(request.build());
      commit(in(early), early);
    }
    addRoot(in("taken"), AuthUserAddRequest.newBuilder().setName("eve").setPassword("e"));
    addRoot(
        in("taken"),
        AuthUserAddRequest.newBuilder()
            .setName("root")
            .setOptions(UserAddOptions.newBuilder().setNoPassword(true)));
    var _ =
        AuthGrpc.newBlockingStub(in("taken")).authEnable(AuthEnableRequest.getDefaultInstance());
    earlyWatch = watch(in("early"), "early");
    enableUsers(channel, "cluster");
    root = login(channel, "root", "cluster");
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    ported.shutdownNow();
    server.close();
  }

  private static Channel in(String keyspace) {
    return with("concord-keyspace", keyspace, channel);
  }

  private static Channel in(String keyspace, String token) {
    return with("token", token, in(keyspace));
  }

  private static KeyspacesGrpc.KeyspacesBlockingStub keyspaces() {
    return KeyspacesGrpc.newBlockingStub(in("default", root));
  }

  private static Keyspace create(String name, KeyspaceSettings.Builder settings) {
    var request = CreateKeyspaceRequest.newBuilder().setName(name);
    return keyspaces()
        .create(request.setSettings(settings.setTransactions(true)).build())
        .getKeyspace();
  }

  private static Keyspace create(String name) {
    return create(name, KeyspaceSettings.newBuilder());
  }

  /// Creates a keyspace with its own root, and returns the token of that user.
  private static String createWithRoot(String name) {
    create(name);
    var _ = keyspaces().resetRoot(reset(name, "own"));
    return login(in(name), "root", "own");
  }

  private static String metrics(String... headers) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/metrics"));
    if (headers.length > 0) {
      request.headers(headers);
    }
    try (var client = HttpClient.newHttpClient()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
    }
  }

  /// All calls of `Store` that name `keyspace` in their message.
  private static List<ThrowingCallable> storeCalls(Channel to, String keyspace) {
    var store = StoreGrpc.newBlockingStub(to);
    var range = KeyRange.newBuilder().setKeyspace(keyspace).setKey(KEY);
    return List.of(
        () -> commit(to, keyspace),
        () -> store.read(ReadRequest.newBuilder().addRanges(range).build()),
        () -> store.lock(LockRequest.newBuilder().addRanges(range).build()),
        () -> store.watch(WatchRangeRequest.newBuilder().setRange(range).build()).next());
  }

  private static HttpResponse<String> jsonPut(int port, String keyspace) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v3/kv/put"))
            .header("concord-keyspace", keyspace)
            .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"aw==\"}"));
    if (port != server.port()) {
      request.header("Authorization", root);
    }
    try (var client = HttpClient.newHttpClient()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  /// Starts a call of `method`, and returns its status. The server must end it without a request.
  private static <Q, A> Status statusAtStart(Channel to, MethodDescriptor<Q, A> method) {
    var status = new CompletableFuture<Status>();
    to.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS))
        .start(
            new ClientCall.Listener<>() {
              @Override
              public void onClose(Status why, Metadata trailers) {
                status.complete(why);
              }
            },
            new Metadata());
    return status.join();
  }

  @Test
  void the_token_of_the_root_counts_in_each_closed_keyspace_of_a_call() {
    create("closed-a");
    create("closed-b");
    var own = createWithRoot("with-users");
    for (var to :
        List.of(
            in("default", root),
            in("closed-a", root),
            with("authorization", "Bearer " + root, channel),
            with("concord-token-default", root, in("with-users", own)))) {
      assertThat(storeCalls(to, "closed-b")).allSatisfy(ThrowingCallable::call);
    }
    assertThat(storeCalls(in("with-users", own), "closed-b"))
        .allSatisfy(call -> assertThatThrownBy(call).hasMessageContaining("keyspace is closed"));
    assertThat(storeCalls(in("default", root), "with-users"))
        .allSatisfy(call -> assertThatThrownBy(call).hasMessageContaining("user name is empty"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"new", "early"})
  void a_keyspace_refuses_each_call_of_a_client_without_a_user_whenever_it_was_created(String name)
      throws Exception {
    var created =
        name.equals("new")
            ? create(name)
            : keyspaces()
                .list(ListKeyspacesRequest.newBuilder().setName(name).build())
                .getKeyspaces(0);
    assertThat(created.getSettings().getClosed()).isTrue();
    var shard = Long.toString(created.getShards(0).getId());
    for (var service :
        List.of(
            KVGrpc.getServiceDescriptor(),
            WatchGrpc.getServiceDescriptor(),
            LeaseGrpc.getServiceDescriptor(),
            ClusterGrpc.getServiceDescriptor(),
            MaintenanceGrpc.getServiceDescriptor(),
            AuthGrpc.getServiceDescriptor(),
            LockGrpc.getServiceDescriptor(),
            ElectionGrpc.getServiceDescriptor(),
            StoreGrpc.getServiceDescriptor())) {
      for (var method : service.getMethods()) {
        if (!method.getFullMethodName().endsWith("/Authenticate")) {
          // gRPC sends the headers of a unary call only with its request.
          var stream =
              method.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build();
          for (var door : List.of(in(name), with("concord-shard", shard, in(name)))) {
            assertThat(statusAtStart(door, stream).getDescription())
                .as(method.getFullMethodName())
                .containsAnyOf("the keyspace is closed", "keeps its authentication");
          }
        }
      }
    }
    assertThat(jsonPut(server.port(), name).statusCode()).isEqualTo(403);
  }

  @Test
  void the_authentication_of_the_cluster_ends_the_watches_of_other_keyspaces() {
    put(in("early", root));

    assertThatThrownBy(earlyWatch::next).hasMessageContaining("UNAVAILABLE");
  }

  @Test
  void no_request_opens_a_keyspace() {
    var open = KeyspaceSettings.newBuilder().setClosed(false);
    var alter = AlterKeyspaceRequest.newBuilder().setName("early").setSettings(open).build();

    assertThatThrownBy(() -> create("open", open)).hasMessageContaining("protects all keyspaces");
    assertThatThrownBy(() -> keyspaces().alter(alter))
        .hasMessageContaining("protects all keyspaces");
  }

  @Test
  void only_the_root_of_the_cluster_reads_the_metrics_of_keyspaces_at_a_client_port()
      throws Exception {
    var tenant = createWithRoot("confidential");
    put(in("confidential", tenant));
    var _ =
        AuthGrpc.newBlockingStub(in("default", root))
            .userAdd(AuthUserAddRequest.newBuilder().setName("cy").setPassword("c").build());

    assertThat(metrics("Authorization", "Bearer " + root)).contains("keyspace=\"confidential\"");
    assertThat(
            List.of(
                metrics(),
                metrics("Authorization", "wrong"),
                metrics("Authorization", login(channel, "cy", "c")),
                metrics("Authorization", tenant, "concord-keyspace", "confidential")))
        .allSatisfy(page ->
            assertThat(page).contains("etcd_server_has_leader 1").doesNotContain("confidential"));
  }

  @Test
  void calls_over_several_keyspaces_do_not_reach_a_closed_one() {
    var outer = in("outer", createWithRoot("outer"));
    // The member must not conclude from this commit that the keyspace needs no user.
    commit(in("early", root), "early");

    for (var door : List.of(outer, in("outer"), in("default"))) {
      for (var call : storeCalls(door, "early")) {
        assertThatThrownBy(call).hasMessageMatching(".*(keyspace is closed|user name is empty).*");
      }
    }
    commit(outer, "outer");
  }

  @Test
  void the_root_of_the_cluster_hands_a_closed_keyspace_over_to_its_users() {
    create("handed");
    var _ =
        AuthGrpc.newBlockingStub(in("default", root))
            .userAdd(AuthUserAddRequest.newBuilder().setName("ann").setPassword("a").build());
    var ann = login(channel, "ann", "a");
    assertThatThrownBy(() -> put(in("handed", ann))).hasMessageContaining("the keyspace is closed");

    var asCluster = in("handed", login(in("handed"), "root", "cluster"));
    put(asCluster);
    enableUsers(asCluster, "tenant");

    var asTenant = in("handed", login(in("handed"), "root", "tenant"));
    put(asTenant);
    assertThatThrownBy(() -> put(asCluster)).hasMessageContaining("invalid auth token");
    assertThatThrownBy(() -> put(in("handed"))).hasMessageContaining("user name is empty");
    ThrowingCallable disable =
        () ->
            AuthGrpc.newBlockingStub(asTenant).authDisable(AuthDisableRequest.getDefaultInstance());
    assertThatThrownBy(disable).hasMessageContaining("keeps its authentication");
  }

  @Test
  void the_root_of_the_cluster_takes_a_keyspace_back_from_its_first_client() {
    var eve = login(in("taken"), "eve", "e");
    for (var door : List.of(in("taken"), in("taken", eve), in("default"), in("default", eve))) {
      assertThatThrownBy(() -> KeyspacesGrpc.newBlockingStub(door).resetRoot(reset("taken", "x")))
          .hasMessageMatching(".*(user name is empty|invalid auth token)");
    }

    assertThat(keyspaces().resetRoot(reset("taken", "new")).getOtherRootsList())
        .containsExactly("eve");

    assertThatThrownBy(() -> put(in("taken", eve))).hasMessageContaining("invalid auth token");
    put(in("taken", login(in("taken"), "root", "new")));
    assertThatThrownBy(() -> keyspaces().resetRoot(reset("taken", "")))
        .hasMessageContaining("1 to 72 bytes");
    assertThatThrownBy(() -> keyspaces().resetRoot(reset("default", "x")))
        .hasMessageContaining("users of the cluster");
  }

  @Test
  void a_reset_of_the_root_ends_the_watches_of_the_former_one() {
    create("watched");
    var _ = keyspaces().resetRoot(reset("watched", "stolen"));
    var watch = watch(in("watched", login(in("watched"), "root", "stolen")), "watched");

    var _ = keyspaces().resetRoot(reset("watched", "new"));

    put(in("watched", login(in("watched"), "root", "new")));
    assertThatThrownBy(watch::next).hasMessageMatching(".*(invalid auth token|stopped)");
  }

  @Test
  void the_root_of_the_cluster_saves_and_resets_a_keyspace_with_alarms() {
    create("alarmed");
    enableUsers(in("alarmed", root), "eve");
    var eve = MaintenanceGrpc.newBlockingStub(in("alarmed", login(in("alarmed"), "root", "eve")));
    for (var type : List.of(AlarmType.NOSPACE, AlarmType.CORRUPT)) {
      var raise = AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.ACTIVATE);
      var _ = eve.alarm(raise.setMemberID(1).setAlarm(type).build());
    }

    save(in("alarmed", root));
    var _ = keyspaces().resetRoot(reset("alarmed", "new"));

    assertThat(login(in("alarmed"), "root", "new")).isNotEmpty();
  }

  @Test
  void a_program_may_send_back_the_settings_that_it_has_received() {
    var request = CreateKeyspaceRequest.newBuilder().setShards(1);
    var sharded = keyspaces().create(request.setName("divided").build()).getKeyspace();
    var larger = sharded.getSettings().toBuilder().setQuotaBytes(1 << 30);
    var alter = AlterKeyspaceRequest.newBuilder().setName("divided").setSettings(larger);
    assertThat(keyspaces().alter(alter.build()).getKeyspace().getSettings())
        .isEqualTo(larger.build());

    var model = create("model").getSettings();
    var _ = keyspaces().create(request.setName("divided-copy").setSettings(model).build());
    assertThat(create("copy", model.toBuilder()).getSettings().getClosed()).isTrue();
  }

  @Test
  void both_roots_save_a_keyspace_and_nobody_else() {
    create("saved");
    save(in("saved", root));
    var _ = keyspaces().resetRoot(reset("saved", "tenant"));
    var _ =
        AuthGrpc.newBlockingStub(in("default", root))
            .userAdd(AuthUserAddRequest.newBuilder().setName("bob").setPassword("b").build());

    save(in("saved", root));
    save(in("saved", login(in("saved"), "root", "tenant")));
    assertThatThrownBy(() -> save(in("saved"))).hasMessageContaining("user name is empty");
    assertThatThrownBy(() -> save(in("saved", login(channel, "bob", "b"))))
        .hasMessageContaining("invalid auth token");
  }

  @Test
  void a_client_cannot_claim_that_a_member_has_passed_on_a_call_of_root() {
    var shard = create("claimed").getShards(0);
    var claim = new ByteWriter().u64(shard.getPlacement(0)).raw(Bytes.wrap(new byte[32]));
    for (var header :
        List.of(claim.text("10.0.0.1:1").text("root").finish().toArray(), new byte[3])) {
      var headers = new Metadata();
      headers.put(Metadata.Key.of("concord-client-bin", Metadata.BINARY_BYTE_MARSHALLER), header);
      var forged =
          ClientInterceptors.intercept(
              with("concord-passed-on", "", in("claimed")),
              MetadataUtils.newAttachHeadersInterceptor(headers));
      assertThatThrownBy(() -> put(forged)).hasMessageContaining("the keyspace is closed");
    }
  }

  @Test
  void only_the_root_of_a_keyspace_sees_its_watches() {
    var all = ListWatchersRequest.getDefaultInstance();
    createWithRoot("watching");
    var tenant = with("token", login(in("watching"), "root", "own"), in("watching"));
    var cluster = with("token", root, channel);
    var sharded = CreateKeyspaceRequest.newBuilder().setName("spread").setShards(2).build();
    var _ = KeyspacesGrpc.newBlockingStub(cluster).create(sharded);
    var _ = watch(tenant, "watching");
    var _ = watch(cluster, "spread");

    for (var owner : List.of(tenant, with("token", root, in("spread")))) {
      assertThat(InspectionGrpc.newBlockingStub(owner).listWatchers(all).getWatchersList())
          .singleElement()
          .matches(row -> row.getClient().getUser().equals("root"));
    }
    assertThat(InspectionGrpc.newBlockingStub(cluster).listWatchers(all).getTotal()).isZero();
    for (var other : List.of(in("watching"), in("spread"), with("token", root, in("watching")))) {
      assertThatThrownBy(() -> InspectionGrpc.newBlockingStub(other).listWatchers(all))
          .hasMessageContaining("etcdserver:");
    }
    var connections = ListConnectionsRequest.newBuilder().setContains("root").build();
    assertThat(InspectionGrpc.newBlockingStub(cluster).listConnections(connections).getTotal())
        .isPositive();
    assertThatThrownBy(() -> InspectionGrpc.newBlockingStub(tenant).listConnections(connections))
        .hasMessageContaining("the whole cluster");
  }

  @Test
  void the_port_of_a_keyspace_refuses_all_other_names() throws Exception {
    create("ported");
    create("other");
    var ported = with("token", root, TenantAccessIT.ported);
    for (var call : storeCalls(with("concord-keyspace", "ported", ported), "ported")) {
      assertThatCode(call).doesNotThrowAnyException();
    }
    var byHost = channelTo(server.port("ported")).overrideAuthority("other.kv.example").build();
    var refused = new ArrayList<>(storeCalls(ported, "other"));
    refused.add(() -> put(with("concord-keyspace", "other", ported)));
    refused.add(() -> put(with("token", root, with("concord-keyspace", "default", ported))));
    refused.add(() -> put(byHost));
    try {
      refused.forEach(call -> assertThatThrownBy(call).hasMessageContaining("one keyspace only"));
    } finally {
      byHost.shutdownNow();
    }
    assertThat(jsonPut(server.port("ported"), "other").statusCode()).isEqualTo(403);
    assertThat(jsonPut(server.port("ported"), "ported").statusCode()).isEqualTo(200);
    try (var client = HttpClient.newHttpClient()) {
      for (var named : Map.of("ported", 200, "other", 403).entrySet()) {
        var read =
            HttpRequest.newBuilder(
                    URI.create(
                        "http://127.0.0.1:" + server.port("ported") + "/v3/concordkv/store/read"))
                .header("Authorization", root)
                .POST(
                    HttpRequest.BodyPublishers.ofString(
                        "{\"ranges\":[{\"keyspace\":\"%s\",\"key\":\"aw==\"}]}"
                            .formatted(named.getKey())));
        assertThat(client.send(read.build(), HttpResponse.BodyHandlers.discarding()).statusCode())
            .isEqualTo(named.getValue());
      }
      for (var path : Map.of("/health", 200, "/metrics", 403).entrySet()) {
        var request =
            HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + server.port("ported") + path.getKey()));
        assertThat(
                client.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode())
            .isEqualTo(path.getValue());
      }
    }
  }
}
