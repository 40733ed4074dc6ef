package io.concordkv.server;

import static io.concordkv.server.TenantCalls.channelTo;
import static io.concordkv.server.TenantCalls.enableUsers;
import static io.concordkv.server.TenantCalls.login;
import static io.concordkv.server.TenantCalls.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthRoleAddRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.v1.Add;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ListKeyspacesRequest;
import io.concordkv.proto.v1.ListValidatorsRequest;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.SnapshotReadRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.ValidatorsGrpc;
import io.concordkv.proto.v1.WatchPosition;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.WatchesRequest;
import io.concordkv.proto.v1.WatchesResponse;
import io.concordkv.proto.v1.Write;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The details in the errors of the service `Store`. Ann may read the key `r`, and write `w`.
final class ErrorDetailsIT {
  @TempDir private static Path directory;
  private static LiveServer server;
  private static ManagedChannel channel;
  private static String root;

  @BeforeAll
  static void start() {
    var auth = new AuthOptions(4, Duration.ofHours(1), null, Map.of(), false);
    server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config.auth(auth));
    channel = channelTo(server.port()).build();
    var keyspaces = KeyspacesGrpc.newBlockingStub(channel);
    var _ =
        keyspaces.create(CreateKeyspaceRequest.newBuilder().setName("wide").setShards(2).build());
    var _ =
        keyspaces.create(CreateKeyspaceRequest.newBuilder().setName("other").setShards(2).build());
    var _ = keyspaces.create(CreateKeyspaceRequest.newBuilder().setName("tenant").build());
    for (var name : List.of("tenant", "default")) {
      var users = AuthGrpc.newBlockingStub(in(name));
      var _ =
          users.userAdd(AuthUserAddRequest.newBuilder().setName("ann").setPassword("p").build());
      var _ = users.roleAdd(AuthRoleAddRequest.newBuilder().setName("app").build());
      var _ =
          users.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser("ann").setRole("app").build());
      grant(name, "r", Permission.Type.READ);
      grant(name, "w", Permission.Type.WRITE);
    }
    grant("wide", "r", Permission.Type.READ);
    grant("wide", "w", Permission.Type.WRITE);
    enableUsers(in("tenant"), "r");
    enableUsers(channel, "r");
    root = login(channel, "root", "r");
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    server.close();
  }

  private static void grant(String keyspace, String key, Permission.Type type) {
    var permission = Permission.newBuilder().setKey(bytes(key)).setPermType(type);
    var _ =
        AuthGrpc.newBlockingStub(in(keyspace))
            .roleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder()
                    .setName("app")
                    .setPerm(permission)
                    .build());
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static Channel in(String keyspace) {
    return with("concord-keyspace", keyspace, channel);
  }

  private static Channel ann(String keyspace) {
    return with("token", login(in(keyspace), "ann", "p"), in(keyspace));
  }

  private static Write.Builder put(String key, long lease) {
    return Write.newBuilder().setPut(PutRequest.newBuilder().setKey(bytes(key)).setLease(lease));
  }

  private static void commit(Channel to, Write.Builder... writes) {
    var request =
        CommitRequest.newBuilder()
            .setIdempotencyKey(bytes(UUID.randomUUID().toString()).substring(20));
    List.of(writes).forEach(request::addWrites);
    var _ = StoreGrpc.newBlockingStub(to).commit(request.build());
  }

  private static String failure(String name, ThrowingCallable call) {
    var error = catchThrowableOfType(StatusRuntimeException.class, call);
    var trailer = Metadata.Key.of("concord-error", Metadata.ASCII_STRING_MARSHALLER);
    assertThat(Objects.requireNonNull(error.getTrailers()).get(trailer))
        .as("%s", error)
        .isEqualTo(name);
    return String.valueOf(error.getStatus().getDescription());
  }

  private static void lacks(String permission, String keyspace, ThrowingCallable call) {
    assertThat(failure("PERMISSION_DENIED", call))
        .endsWith(
            "etcdserver: permission denied: user ann lacks "
                + permission
                + " in keyspace "
                + keyspace);
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "wide", "tenant"})
  void a_denied_commit_names_the_user_the_key_and_the_permission(String keyspace) {
    var ann = ann(keyspace);
    lacks("write permission for key r", keyspace, () -> commit(ann, put("w", 0), put("r", 0)));
    var add = Write.newBuilder().setAdd(Add.newBuilder().setKey(bytes("w")).setDelta(1));
    lacks("read permission for key w", keyspace, () -> commit(ann, add));
    var range = DeleteRangeRequest.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("c"));
    lacks(
        "write permission for the keys from a to c",
        keyspace,
        () -> commit(ann, Write.newBuilder().setDeleteRange(range)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "wide", "tenant"})
  void a_denied_read_lock_or_watch_names_its_range(String keyspace)
      throws InterruptedException, StatusException {
    var store = StoreGrpc.newBlockingStub(ann(keyspace));
    var allowed = KeyRange.newBuilder().setKey(bytes("r"));
    var range = KeyRange.newBuilder().setKey(bytes("p/")).setRangeEnd(bytes("p0"));
    var scan = RangeRequest.newBuilder().setKey(range.getKey()).setRangeEnd(range.getRangeEnd());
    var missing = "read permission for prefix p/";
    lacks(
        missing,
        keyspace,
        () -> store.read(ReadRequest.newBuilder().addRanges(allowed).addRanges(range).build()));
    lacks(
        missing,
        keyspace,
        () -> store.snapshot(SnapshotReadRequest.newBuilder().setRange(scan).build()));
    lacks(
        missing,
        keyspace,
        () -> store.watch(WatchRangeRequest.newBuilder().setRange(range).build()).next());
    if (!keyspace.equals("wide")) {
      var keys = WatchCreateRequest.newBuilder().setKey(bytes("p/")).setRangeEnd(bytes("p0"));
      assertThat(sharedWatch(keyspace, keys).getKeys().getCancelReason())
          .endsWith("permission denied: user ann lacks " + missing + " in keyspace " + keyspace);
    } else {
      lacks(
          "write permission for key r",
          keyspace,
          () -> store.lock(LockRequest.newBuilder().addRanges(allowed).setExclusive(true).build()));
    }
  }

  /// Returns the first response.
  private static WatchesResponse sharedWatch(String keyspace, WatchCreateRequest.Builder keys)
      throws InterruptedException, StatusException {
    var call = StoreGrpc.newBlockingV2Stub(ann(keyspace)).watches();
    try {
      var _ = call.write(WatchesRequest.newBuilder().setId(1).setKeys(keys).build());
      return call.read();
    } finally {
      call.cancel("done", null);
    }
  }

  @Test
  void a_denial_names_a_sharded_keyspace_in_which_the_user_has_no_permission() {
    lacks("a permission for any key", "other", () -> commit(ann("other"), put("w", 0)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "wide", "tenant"})
  void a_call_for_root_names_the_user_and_the_role(String keyspace) {
    var validators = ValidatorsGrpc.newBlockingStub(ann(keyspace));
    var request = ListValidatorsRequest.getDefaultInstance();
    assertThat(failure("PERMISSION_DENIED", () -> validators.list(request)))
        .isEqualTo("etcdserver: permission denied: user ann lacks the role root");
  }

  @ParameterizedTest
  @CsvSource({"tenant,the role root", "other,a permission for any key in keyspace other"})
  void a_denied_description_of_a_keyspace_names_what_is_missing(String keyspace, String missing) {
    var keyspaces = KeyspacesGrpc.newBlockingStub(ann("default"));
    var request = ListKeyspacesRequest.newBuilder().setName(keyspace).build();
    assertThat(failure("PERMISSION_DENIED", () -> keyspaces.list(request)))
        .isEqualTo("etcdserver: permission denied: user ann lacks " + missing);
  }

  @Test
  void a_method_of_etcd_for_root_keeps_its_text() {
    var users = AuthGrpc.newBlockingStub(ann("default"));
    var request = AuthRoleAddRequest.newBuilder().setName("mine").build();
    assertThat(failure("PERMISSION_DENIED", () -> users.roleAdd(request)))
        .isEqualTo("etcdserver: permission denied");
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "wide", "tenant", "other"})
  void a_method_of_etcd_keeps_its_text(String keyspace) {
    var kv = KVGrpc.newBlockingStub(ann(keyspace));
    assertThat(failure("PERMISSION_DENIED", () -> kv.put(put("r", 0).getPut())))
        .isEqualTo("etcdserver: permission denied");
  }

  @Test
  void a_denial_does_not_reveal_the_keys_of_a_lease() {
    var asRoot = with("token", root, channel);
    var _ =
        LeaseGrpc.newBlockingStub(asRoot)
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(0x2a).setTTL(600).build());
    commit(asRoot, put("secret", 0x2a));
    assertThat(failure("PERMISSION_DENIED", () -> commit(ann("default"), put("w", 0x2a))))
        .contains("user ann may lack write permission for another key of lease 2a")
        .doesNotContain("secret");
  }

  @Test
  void the_error_of_an_empty_write_says_what_it_lacks() {
    assertThat(failure("KEY_NOT_FOUND", () -> commit(ann("default"), Write.newBuilder())))
        .contains("a write is empty");
  }

  @Test
  void the_error_of_a_foreign_cursor_mentions_a_restore_and_the_next_step() {
    var request =
        WatchRangeRequest.newBuilder()
            .setRange(KeyRange.newBuilder().setKey(bytes("r")))
            .addCursor(WatchPosition.newBuilder().setKeyspace(77).setRevision(1));
    var store = StoreGrpc.newBlockingStub(ann("tenant"));
    assertThat(failure("FOREIGN_SNAPSHOT", () -> store.watch(request.build()).next()))
        .contains("restored", "take a new snapshot");
  }

  @ParameterizedTest
  @CsvSource({"default, 1", "wide, 1024", "default, 1025"})
  void http_headers_have_the_key_and_the_ttl_of_a_rejected_add(String keyspace, int keyBytes)
      throws IOException, InterruptedException {
    var key = bytes("n".repeat(keyBytes));
    var add = Add.newBuilder().setKey(key).setDelta(1).setTtl(600);
    commit(with("token", root, in(keyspace)), Write.newBuilder().setExpiringAdd(add));
    var encoded = Base64.getEncoder().encodeToString(key.toByteArray());
    var body = "{\"writes\":[{\"add\":{\"key\":\"%s\",\"delta\":1,\"max\":1}}]}".formatted(encoded);
    var request =
        HttpRequest.newBuilder(
                URI.create(
                    "http://127.0.0.1:"
                        + server.port()
                        + "/v3/concordkv/store/commit?keyspace="
                        + keyspace))
            .header("Authorization", root)
            .header("Idempotency-Key", "add-" + keyBytes)
            .POST(HttpRequest.BodyPublishers.ofString(body));
    try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      var headers = response.headers();
      assertThat(headers.firstValue("Grpc-Trailer-concord-error"))
          .as(response.body())
          .hasValue("OUT_OF_BOUNDS");
      assertThat(headers.allValues("Grpc-Trailer-concord-key-bin"))
          .isEqualTo(keyBytes <= 1024 ? List.of(encoded) : List.of());
      assertThat(headers.firstValueAsLong("Grpc-Trailer-concord-ttl").orElse(0))
          .isBetween(1L, 600L);
    }
  }
}
