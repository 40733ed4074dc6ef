package io.concordkv.server;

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
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.StatusRequest;
import io.concordkv.proto.v1.AlterKeyspaceRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.server.auth.AuthOptions;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Closed keyspaces in a cluster that gets its users later, or never.
final class LateUsersIT {
  private static final String REFUSED = ".*(is closed|user name is empty|stopped).*";

  @Test
  void without_users_in_the_cluster_nobody_saves_or_resets_a_keyspace_with_users(
      @TempDir Path own) {
    try (var other = LiveServer.open(own, NodeConfig.DEFAULT, config -> config)) {
      var to = channelTo(other.port()).build();
      try {
        var keyspaces = KeyspacesGrpc.newBlockingStub(to);
        var closed = KeyspaceSettings.newBuilder().setClosed(true);
        var _ =
            keyspaces.create(
                CreateKeyspaceRequest.newBuilder().setName("t").setSettings(closed).build());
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
        var closed = KeyspaceSettings.newBuilder().setClosed(true).setTransactions(true);
        var request = CreateKeyspaceRequest.newBuilder().setName("t").setShards(shards);
        var _ = KeyspacesGrpc.newBlockingStub(to).create(request.setSettings(closed).build());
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

  @Test
  @Tag("long")
  void a_member_that_has_missed_the_first_users_admits_nobody_to_a_closed_keyspace(
      @TempDir Path own) {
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
      var closed = KeyspaceSettings.newBuilder().setClosed(true);
      var keyspaces = KeyspacesGrpc.newBlockingStub(channels.get(late));
      var _ =
          keyspaces.create(
              CreateKeyspaceRequest.newBuilder().setName("t").setSettings(closed).build());
      var tenant = with("concord-keyspace", "t", channels.get(late));
      put(tenant);

      lagging.set(members.get(late).node().id());
      enableUsers(channels.get(1 - late), "cluster");

      var checks = new SoftAssertions();
      checks.assertThatThrownBy(() -> put(tenant));
      var open =
          AlterKeyspaceRequest.newBuilder().setName("t").setSettings(closed.setClosed(false));
      var opening = KeyspacesGrpc.newFutureStub(channels.get(late)).alter(open.build());
      // This call follows on the same connection, so the member has taken the first one.
      var _ =
          MaintenanceGrpc.newBlockingStub(channels.get(late))
              .status(StatusRequest.getDefaultInstance());
      lagging.set(0);
      checks.assertThatThrownBy(opening::get);
      checks.assertAll();
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
      members.forEach(LiveServer::close);
    }
  }
}
