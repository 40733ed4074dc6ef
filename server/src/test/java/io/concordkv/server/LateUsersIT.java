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

import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.StatusRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.server.auth.AuthOptions;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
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
    var auth = new AuthOptions(4, Duration.ofHours(1), null);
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
        LiveServer.three(
            own, (to, frame) -> to == lagging.get() && frame.group() == ShardMap.DEFAULT_SHARD);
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

      lagging.set(members.get(late).node().id());
      enableUsers(channels.get(1 - late), "cluster");

      var keys = KVGrpc.newBlockingStub(tenant).withDeadlineAfter(2, TimeUnit.SECONDS);
      assertThatThrownBy(() -> keys.range(RangeRequest.newBuilder().setKey(KEY).build()))
          .hasMessageContaining("DEADLINE_EXCEEDED");
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
      members.forEach(LiveServer::close);
    }
  }

  @Test
  void without_users_a_keyspace_needs_no_quorum_of_the_default_one(@TempDir Path own) {
    var members = LiveServer.three(own, (_, _) -> false);
    var to = channelTo(members.getFirst().port()).build();
    try {
      var keyspaces = KeyspacesGrpc.newBlockingStub(to);
      var _ = keyspaces.create(CreateKeyspaceRequest.newBuilder().setName("t").build());
      var tenant = with("concord-keyspace", "t", to);
      put(tenant);
      members.subList(1, 3).forEach(LiveServer::close);

      // Spans several leases.
      var local = RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();
      long endNanos = System.nanoTime() + Duration.ofSeconds(3).toNanos();
      while (System.nanoTime() - endNanos < 0) {
        assertThat(KVGrpc.newBlockingStub(tenant).range(local).getCount()).isOne();
      }
    } finally {
      to.shutdownNow();
      members.getFirst().close();
    }
  }
}
