package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.edge.keyspace.KeyspaceRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.AlarmRequest;
import io.concordkv.proto.etcdserverpb.AlarmRequest.AlarmAction;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthUserListRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.ClusterGrpc;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseLeasesRequest;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.MemberAddRequest;
import io.concordkv.proto.etcdserverpb.MemberListRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.StatusRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.AlterKeyspaceRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.DropKeyspaceRequest;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ListKeyspacesRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Several keyspaces on one server. Each test has keyspaces of its own.
final class KeyspacesIT {
  private static final Metadata.Key<String> TOKEN = key("token");
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @TempDir private static Path directory;

  private static LiveServer server;
  private static ManagedChannel channel;
  private static final List<ManagedChannel> OTHERS = new ArrayList<>();

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  @BeforeAll
  static void start() {
    server =
        LiveServer.open(
            directory,
            NodeConfig.DEFAULT,
            config ->
                config
                    .listen(
                        List.of(
                            config.build().listen().getFirst(),
                            ListenAddress.plain(
                                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                                .withKeyspace("listening")))
                    .keyspaces(new KeyspaceRules("kv.example", null)));
    channel = channel(server.port(), "");
  }

  @AfterAll
  static void stop() {
    OTHERS.forEach(ManagedChannel::shutdownNow);
    server.close();
  }

  /// @param authority empty: the address
  private static ManagedChannel channel(int port, String authority) {
    var builder = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext();
    if (!authority.isEmpty()) {
      builder.overrideAuthority(authority);
    }
    var opened = builder.build();
    OTHERS.add(opened);
    return opened;
  }

  private static Channel with(Metadata.Key<String> key, String value, Channel to) {
    var header = new Metadata();
    header.put(key, value);
    return ClientInterceptors.intercept(to, MetadataUtils.newAttachHeadersInterceptor(header));
  }

  private static Channel named(String keyspace) {
    return with(key("concord-keyspace"), keyspace, channel);
  }

  private static Keyspace create(String name) {
    return create(name, KeyspaceSettings.getDefaultInstance());
  }

  private static Keyspace create(String name, KeyspaceSettings settings) {
    var request = CreateKeyspaceRequest.newBuilder().setName(name).setSettings(settings).build();
    return KeyspacesGrpc.newBlockingStub(channel).create(request).getKeyspace();
  }

  private static void put(Channel to, String value) {
    var _ =
        KVGrpc.newBlockingStub(to)
            .put(
                PutRequest.newBuilder()
                    .setKey(KEY)
                    .setValue(ByteString.copyFromUtf8(value))
                    .build());
  }

  private static RangeResponse get(Channel to) {
    return KVGrpc.newBlockingStub(to).range(RangeRequest.newBuilder().setKey(KEY).build());
  }

  private static String value(Channel to) {
    var pairs = get(to).getKvsList();
    return pairs.isEmpty() ? "" : pairs.getFirst().getValue().toStringUtf8();
  }

  private static Status.Code codeOf(Runnable call) {
    try {
      call.run();
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }

  @Test
  void header_host_and_listen_address_select_a_keyspace() {
    create("a");
    create("listening");
    put(named("a"), "of a");
    put(channel, "of default");
    var listening = channel(server.port("listening"), "");
    put(listening, "of listening");

    assertThat(value(channel(server.port(), "a.kv.example:2379"))).isEqualTo("of a");
    assertThat(value(channel(server.port(), "a.n1.kv.example"))).isEqualTo("of a");
    assertThat(value(named("listening"))).isEqualTo("of listening");
    assertThat(value(channel(server.port(), "other.example"))).isEqualTo("of default");
    assertThat(value(named("default"))).isEqualTo("of default");
    assertThatThrownBy(() -> value(with(key("concord-keyspace"), "a", listening)))
        .hasMessageContaining("one keyspace only");
    assertThat(get(named("a")).getHeader().getRevision()).isEqualTo(2);
  }

  @Test
  void an_unknown_or_invalid_name_never_reaches_the_default_keyspace() {
    for (var name : List.of("nobody", "", "Default", "a,b", "x.y")) {
      assertThat(codeOf(() -> put(named(name), "lost"))).as(name).isEqualTo(Status.Code.NOT_FOUND);
    }
    assertThat(codeOf(() -> value(channel(server.port(), "nobody.kv.example"))))
        .isEqualTo(Status.Code.NOT_FOUND);
    assertThat(value(channel)).isNotEqualTo("lost");
  }

  @Test
  void leases_watches_and_alarms_stay_in_their_keyspace() throws InterruptedException {
    create("b");
    create("c");
    var events = new LinkedBlockingQueue<WatchResponse>();
    var watch =
        WatchGrpc.newStub(named("b"))
            .watch(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WatchResponse response) {
                    events.add(response);
                  }

                  @Override
                  public void onError(Throwable error) {}

                  @Override
                  public void onCompleted() {}
                });
    watch.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
            .build());
    assertThat(events.poll(10, TimeUnit.SECONDS)).isNotNull().matches(WatchResponse::getCreated);
    put(named("c"), "of c");
    put(channel, "of default");
    put(named("b"), "of b");
    assertThat(events.poll(10, TimeUnit.SECONDS))
        .isNotNull()
        .matches(
            response -> response.getEvents(0).getKv().getValue().toStringUtf8().equals("of b"));
    watch.onCompleted();

    var _ =
        LeaseGrpc.newBlockingStub(named("b"))
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(77).setTTL(600).build());
    assertThat(leases("b")).isEqualTo(1);
    assertThat(leases("c")).isZero();

    var _ =
        MaintenanceGrpc.newBlockingStub(named("b"))
            .alarm(
                AlarmRequest.newBuilder()
                    .setAction(AlarmAction.ACTIVATE)
                    .setAlarm(AlarmType.NOSPACE)
                    .build());
    assertThat(codeOf(() -> put(named("b"), "full"))).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    put(named("c"), "not full");
    put(channel, "not full");
  }

  private static int leases(String keyspace) {
    return LeaseGrpc.newBlockingStub(named(keyspace))
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesCount();
  }

  @Test
  void a_quota_fills_one_keyspace_only() {
    create("small", KeyspaceSettings.newBuilder().setQuotaBytes(100_000).build());
    create("large");
    assertThat(
            MaintenanceGrpc.newBlockingStub(named("small"))
                .status(StatusRequest.getDefaultInstance())
                .getDbSizeQuota())
        .isEqualTo(100_000);
    var value = "v".repeat(30_000);
    var refused =
        codeOf(() -> {
          for (int i = 0; i < 20; i++) {
            put(named("small"), value);
          }
        });
    assertThat(refused).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    for (int i = 0; i < 20; i++) {
      put(named("large"), value);
    }
    var _ =
        KeyspacesGrpc.newBlockingStub(channel)
            .alter(
                AlterKeyspaceRequest.newBuilder()
                    .setName("large")
                    .setSettings(KeyspaceSettings.newBuilder().setQuotaBytes(50_000))
                    .build());
    assertThat(codeOf(() -> put(named("large"), value))).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
  }

  @Test
  void users_of_a_keyspace_have_no_rights_in_another_one() {
    create("d");
    create("e");
    var token = enableUsers("d");
    enableUsers("e");

    assertThat(codeOf(() -> value(named("d")))).isEqualTo(Status.Code.INVALID_ARGUMENT);
    assertThat(value(with(TOKEN, token, named("d")))).isEmpty();
    assertThat(codeOf(() -> value(with(TOKEN, token, named("e")))))
        .isEqualTo(Status.Code.UNAUTHENTICATED);
    assertThat(value(channel)).isNotNull();
    assertThat(
            AuthGrpc.newBlockingStub(channel)
                .userList(AuthUserListRequest.getDefaultInstance())
                .getUsersList())
        .isEmpty();
    // The root of a keyspace has no rights in the cluster.
    assertThatThrownBy(() ->
            KeyspacesGrpc.newBlockingStub(with(TOKEN, token, named("d")))
                .drop(DropKeyspaceRequest.newBuilder().setName("e").build()))
        .hasMessageContaining("whole cluster");
    assertThatThrownBy(() ->
            ClusterGrpc.newBlockingStub(with(TOKEN, token, named("d")))
                .memberAdd(MemberAddRequest.newBuilder().addPeerURLs("http://x:1").build()))
        .hasMessageContaining("whole cluster");
  }

  /// Returns a token of the user `root`.
  private static String enableUsers(String keyspace) {
    var auth = AuthGrpc.newBlockingStub(named(keyspace));
    var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("p").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    return auth.authenticate(
            AuthenticateRequest.newBuilder().setName("root").setPassword("p").build())
        .getToken();
  }

  @Test
  void members_have_urls_that_lead_to_the_same_keyspace() {
    create("f");
    assertThat(urls(named("f"))).containsExactly("http://127.0.0.1:27090");
    assertThat(urls(channel(server.port(), "f.kv.example:2379")))
        .containsExactly("http://f.kv.example:27090");
    assertThat(urls(channel)).containsExactly("http://127.0.0.1:27090");
  }

  /// Clients replace the addresses that they know by these.
  @Test
  void a_new_server_tells_its_url_in_each_keyspace_at_once(@TempDir Path own) {
    try (var other = LiveServer.open(own, NodeConfig.DEFAULT, config -> config)) {
      var to = channel(other.port(), "");
      var request = CreateKeyspaceRequest.newBuilder().setName("first").build();
      var _ = KeyspacesGrpc.newBlockingStub(to).create(request);
      assertThat(urls(with(key("concord-keyspace"), "first", to)))
          .containsExactly("http://127.0.0.1:27090");
    }
  }

  private static List<String> urls(Channel to) {
    var member =
        ClusterGrpc.newBlockingStub(to)
            .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
            .getMembers(0);
    assertThat(member.getName()).isEqualTo("golden");
    return member.getClientURLsList();
  }

  @Test
  void keyspaces_are_listed_altered_and_dropped() {
    var created = create("g");
    var keyspaces = KeyspacesGrpc.newBlockingStub(channel);
    assertThat(codeOf(() -> create("g"))).isEqualTo(Status.Code.FAILED_PRECONDITION);
    assertThat(codeOf(() -> create("No Name"))).isEqualTo(Status.Code.INVALID_ARGUMENT);
    assertThat(created.getShardsCount()).isEqualTo(1);
    assertThat(keyspaces.list(ListKeyspacesRequest.getDefaultInstance()).getKeyspacesList())
        .extracting(Keyspace::getName)
        .startsWith("default")
        .contains("g");

    var altered =
        keyspaces
            .alter(
                AlterKeyspaceRequest.newBuilder()
                    .setName("g")
                    .setSettings(KeyspaceSettings.newBuilder().setQuotaBytes(5))
                    .build())
            .getKeyspace();
    assertThat(altered.getSettings().getQuotaBytes()).isEqualTo(5);
    assertThat(altered.getSettings().getTransactions()).isFalse();

    var _ = keyspaces.drop(DropKeyspaceRequest.newBuilder().setName("g").build());
    assertThat(codeOf(() -> keyspaces.list(ListKeyspacesRequest.newBuilder().setName("g").build())))
        .isEqualTo(Status.Code.NOT_FOUND);
    assertThat(codeOf(() -> value(named("g")))).isEqualTo(Status.Code.NOT_FOUND);
  }

  @Test
  void http_requests_select_a_keyspace_too() throws Exception {
    create("h");
    put(named("h"), "of h");
    var range = "{\"key\":\"aw==\"}";
    var found = http("/v3/kv/range", "concord-keyspace", "h", range);
    assertThat(found.statusCode()).isEqualTo(200);
    assertThat(found.body()).contains("b2YgaA==");
    assertThat(http("/v3/kv/range", "Grpc-Metadata-concord-keyspace", "h", range).body())
        .contains("b2YgaA==");
    var unknown = http("/v3/kv/range", "concord-keyspace", "nobody", range);
    assertThat(unknown.statusCode()).isEqualTo(404);
    assertThat(unknown.body()).contains("no keyspace");
    assertThat(http("/health", "concord-keyspace", "h", "").body()).contains("\"true\"");
    assertThat(http("/health", "concord-keyspace", "nobody", "").statusCode()).isEqualTo(404);
    assertThat(http("/metrics", "concord-keyspace", "default", "").body())
        .contains("concordkv_node_replicas");
  }

  /// @param body empty: a GET request
  private static HttpResponse<String> http(String path, String header, String value, String body)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
            .header(header, value);
    if (!body.isEmpty()) {
      request.POST(HttpRequest.BodyPublishers.ofString(body));
    }
    try (var client = HttpClient.newHttpClient()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }
}
