package io.concordkv.server;

import static io.concordkv.server.TenantCalls.KEY;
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
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthStatusRequest;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.StatusRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.DropKeyspaceRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.transport.Frame;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Keyspaces in a cluster that gets its users later, or never.
final class LateUsersIT {
  private static final String REFUSED =
      ".*(is closed|user name is empty|stopped|login of this stream).*";

  @Test
  void without_users_in_the_cluster_nobody_saves_or_resets_a_keyspace_with_users(
      @TempDir Path own) {
    try (var other = LiveServer.open(own, NodeConfig.DEFAULT, config -> config)) {
      var to = channelTo(other.port()).build();
      try {
        var keyspaces = KeyspacesGrpc.newBlockingStub(to);
        var _ = keyspaces.create(CreateKeyspaceRequest.newBuilder().setName("t").build());
        var _ = keyspaces.resetRoot(reset("t", "first"));

        assertThatThrownBy(() -> keyspaces.resetRoot(reset("t", "second")))
            .hasMessageContaining("enable authentication in the default keyspace");
        assertThatThrownBy(() -> save(with("concord-keyspace", "t", to)))
            .hasMessageContaining("user name is empty");
      } finally {
        to.shutdownNow();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void the_first_users_of_the_cluster_end_the_access_of_earlier_clients(
      int shards, @TempDir Path own) {
    var auth = new AuthOptions(4, Duration.ofHours(1), null, Map.of(), false);
    try (var other = LiveServer.open(own, NodeConfig.DEFAULT, config -> config.auth(auth))) {
      var to = channelTo(other.port()).build();
      try {
        var settings = KeyspaceSettings.newBuilder().setTransactions(true);
        var request = CreateKeyspaceRequest.newBuilder().setName("t").setShards(shards);
        var _ = KeyspacesGrpc.newBlockingStub(to).create(request.setSettings(settings).build());
        var tenant = with("concord-keyspace", "t", to);
        var watch = watch(tenant, "t");
        commit(to, "t");
        assertThat(watch.next().getEventsList()).hasSize(1);

        enableUsers(to, "cluster");

        var checks = new SoftAssertions();
        checks.assertThatThrownBy(() -> commit(to, "t")).hasMessageMatching(REFUSED);
        put(with("token", login(to, "root", "cluster"), tenant));
        checks.assertThatThrownBy(watch::next).hasMessageMatching(REFUSED);
        checks.assertAll();
      } finally {
        to.shutdownNow();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void a_member_that_has_missed_the_first_users_admits_nobody(int shards, @TempDir Path own) {
    var lagging = new AtomicLong();
    var members =
        LiveServer.three(own, (to, frame) -> to == lagging.get() && isReplicationOfDefault(frame));
    var channels = members.stream().map(each -> channelTo(each.port()).build()).toList();
    try {
      var status =
          MaintenanceGrpc.newBlockingStub(channels.getFirst())
              .status(StatusRequest.getDefaultInstance());
      int late = status.getLeader() == members.getFirst().node().id() ? 1 : 0;
      var create = CreateKeyspaceRequest.newBuilder().setName("t").setShards(shards).build();
      var _ = KeyspacesGrpc.newBlockingStub(channels.get(late)).create(create);
      var tenant = with("concord-keyspace", "t", channels.get(late));
      put(tenant);

      addRoot(channels.get(late));
      lagging.set(members.get(late).node().id());
      enable(channels.get(1 - late));

      var keys = KVGrpc.newBlockingStub(tenant).withDeadlineAfter(2, TimeUnit.SECONDS);
      assertThatThrownBy(() -> keys.range(RangeRequest.newBuilder().setKey(KEY).build()))
          .hasMessageContaining("DEADLINE_EXCEEDED");
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
      members.forEach(LiveServer::close);
    }
  }

  private static boolean isReplicationOfDefault(Frame frame) {
    return frame.group() == ShardMap.DEFAULT_SHARD && FrameKind.of(frame) == null;
  }

  private static void addRoot(ManagedChannel to) {
    var auth = AuthGrpc.newBlockingStub(to);
    var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("p").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
  }

  private static void enable(ManagedChannel to) {
    var _ = AuthGrpc.newBlockingStub(to).authEnable(AuthEnableRequest.getDefaultInstance());
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "true, true"})
  void auth_enable_needs_all_members_only_with_further_keyspaces(
      boolean further, boolean dropped, @TempDir Path own) {
    var members = LiveServer.three(own, (_, _) -> false);
    var to = channelTo(members.getFirst().port()).build();
    try {
      if (further) {
        var create = CreateKeyspaceRequest.newBuilder().setName("t").build();
        var _ = KeyspacesGrpc.newBlockingStub(to).create(create);
      }
      if (dropped) {
        var drop = DropKeyspaceRequest.newBuilder().setName("t").build();
        var _ = KeyspacesGrpc.newBlockingStub(to).drop(drop);
      }
      members.getLast().close();
      assertThatThrownBy(() -> enable(to)).hasMessageContaining("root user does not exist");
      addRoot(to);

      if (further) {
        assertThatThrownBy(() -> enable(to))
            .hasMessageContainingAll("authentication stays off", "member c ", "remove");
      } else {
        enable(to);
      }

      var status = AuthGrpc.newBlockingStub(to).authStatus(AuthStatusRequest.getDefaultInstance());
      assertThat(status.getEnabled()).isEqualTo(!further);
    } finally {
      to.shutdownNow();
      members.forEach(LiveServer::close);
    }
  }

  @Test
  void a_member_without_a_majority_that_has_missed_auth_enable_admits_nobody(@TempDir Path own) {
    var lagging = new AtomicLong();
    var members =
        LiveServer.three(own, (to, frame) -> to == lagging.get() && isReplicationOfDefault(frame));
    var channels = members.stream().map(each -> channelTo(each.port()).build()).toList();
    try {
      var status =
          MaintenanceGrpc.newBlockingStub(channels.getFirst())
              .status(StatusRequest.getDefaultInstance());
      int late = status.getLeader() == members.getFirst().node().id() ? 1 : 0;
      var create = CreateKeyspaceRequest.newBuilder().setName("t").build();
      var _ = KeyspacesGrpc.newBlockingStub(channels.get(late)).create(create);
      put(with("concord-keyspace", "t", channels.get(late)));
      addRoot(channels.get(late));
      lagging.set(members.get(late).node().id());
      enable(channels.get(1 - late));
      members.get(1 - late).close();
      members.getLast().close();

      var keys =
          KVGrpc.newBlockingStub(with("concord-keyspace", "t", channels.get(late)))
              .withDeadlineAfter(3, TimeUnit.SECONDS);
      var local = RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();
      assertThatThrownBy(() -> keys.range(local)).hasMessageContaining("DEADLINE_EXCEEDED");
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
      members.forEach(LiveServer::close);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void without_users_a_keyspace_needs_no_quorum_of_the_default_one(
      boolean staysConnected, @TempDir Path own) {
    var cut = new AtomicBoolean();
    var members = LiveServer.three(own, (_, _) -> cut.get());
    var to = channelTo(members.getFirst().port()).build();
    try {
      var keyspaces = KeyspacesGrpc.newBlockingStub(to);
      var _ = keyspaces.create(CreateKeyspaceRequest.newBuilder().setName("t").build());
      var tenant = with("concord-keyspace", "t", to);
      put(tenant);
      cut.set(true);
      if (!staysConnected) {
        members.subList(1, 3).forEach(LiveServer::close);
      }

      // Spans several leases.
      var local = RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();
      long endNanos = System.nanoTime() + Duration.ofSeconds(3).toNanos();
      while (System.nanoTime() - endNanos < 0) {
        assertThat(KVGrpc.newBlockingStub(tenant).range(local).getCount()).isOne();
      }
    } finally {
      to.shutdownNow();
      members.subList(0, staysConnected ? 3 : 1).forEach(LiveServer::close);
    }
  }
}
