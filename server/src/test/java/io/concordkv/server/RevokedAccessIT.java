package io.concordkv.server;

import static io.concordkv.server.TenantCalls.KEY;
import static io.concordkv.server.TenantCalls.addRoot;
import static io.concordkv.server.TenantCalls.channelTo;
import static io.concordkv.server.TenantCalls.enableUsers;
import static io.concordkv.server.TenantCalls.login;
import static io.concordkv.server.TenantCalls.put;
import static io.concordkv.server.TenantCalls.watch;
import static io.concordkv.server.TenantCalls.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserDeleteRequest;
import io.concordkv.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.EndSessionRequest;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.ReleaseRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Streams and locks of users that lose their access.
final class RevokedAccessIT {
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
    var _ = keyspaces.create(CreateKeyspaceRequest.newBuilder().setName("closed").build());

    enableUsers(channel, "r");
    root = login(channel, "root", "r");
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    server.close();
  }

  private static Channel in(String keyspace, String token) {
    return with("token", token, with("concord-keyspace", keyspace, channel));
  }

  private static String newRoot(String name) {
    addRoot(in("default", root), AuthUserAddRequest.newBuilder().setName(name).setPassword("p"));
    return login(channel, name, "p");
  }

  @ParameterizedTest
  @CsvSource({
    "default, true, login of this stream",
    "wide, true, login of this stream",
    "closed, true, login of this stream",
    "default, false, permission denied",
    "wide, false, permission denied",
    "closed, false, login of this stream"
  })
  void a_watch_gets_no_write_behind_the_end_of_its_access(
      String keyspace, boolean deleted, String reason) {
    var name = keyspace + deleted;
    var lost = watch(in(keyspace, newRoot(name)), keyspace);
    var kept = watch(in(keyspace, root), keyspace);
    var users = AuthGrpc.newBlockingStub(in("default", root));
    Object _ =
        deleted
            ? users.userDelete(AuthUserDeleteRequest.newBuilder().setName(name).build())
            : users.userRevokeRole(
                AuthUserRevokeRoleRequest.newBuilder().setName(name).setRole("root").build());
    put(in(keyspace, root));
    assertThatThrownBy(lost::next).hasMessageContaining(reason);
    assertThat(kept.next().getEventsList()).hasSize(1);
  }

  @Test
  void a_user_that_has_lost_the_role_root_is_denied_before_its_grant_is_validated() {
    var former = AuthGrpc.newBlockingStub(in("default", newRoot("former")));
    var grant = AuthRoleGrantPermissionRequest.newBuilder().setName("root").build();
    assertThatThrownBy(() -> former.roleGrantPermission(grant)).hasMessageContaining("not given");
    var _ =
        former.userRevokeRole(
            AuthUserRevokeRoleRequest.newBuilder().setName("former").setRole("root").build());
    assertThatThrownBy(() -> former.roleGrantPermission(grant)).hasMessageContaining("denied");
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "wide", "closed"})
  void a_logout_ends_its_token_and_its_watches_and_no_other_session(String keyspace) {
    var name = "leaving-" + keyspace;
    var leaving = in(keyspace, newRoot(name));
    var staying = in(keyspace, login(channel, name, "p"));
    var lost = watch(leaving, keyspace);
    var kept = watch(staying, keyspace);

    var _ =
        InspectionGrpc.newBlockingStub(leaving).endSession(EndSessionRequest.getDefaultInstance());
    put(staying);

    assertThatThrownBy(() -> put(leaving)).hasMessageContaining("invalid auth token");
    assertThatThrownBy(lost::next).hasMessageContaining("login of this stream");
    assertThat(kept.next().getEventsList()).hasSize(1);
  }

  @Test
  void only_the_owner_of_locks_uses_their_rank() {
    var owner = StoreGrpc.newBlockingStub(in("wide", root));
    var rank =
        owner
            .lock(LockRequest.newBuilder().addRanges(KeyRange.newBuilder().setKey(KEY)).build())
            .getRank();
    var release = ReleaseRequest.newBuilder().setRank(rank).build();
    for (var door : List.of(channel, in("wide", newRoot("eve")))) {
      var other = StoreGrpc.newBlockingStub(door);
      assertThatThrownBy(() -> other.release(release)).hasMessageMatching(".*(is empty|denied)");
      assertThatThrownBy(() -> other.lock(LockRequest.newBuilder().setRank(rank).build()))
          .hasMessageMatching(".*(is empty|denied)");
    }
    var _ = owner.release(release);
  }
}
