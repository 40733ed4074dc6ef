package io.concordkv.cli.tenant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.transport.LoopbackPorts;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Bindings in restores, failovers and restarts, and with other settings of the members.
@Tag("long")
final class BindingLifecycleIT {
  private static final String BLOCKED = "was unbound, or its keyspace was dropped";
  private static final String WITNESS = "this member is a witness";
  private static final String COST = "--bcrypt-cost=4";

  @TempDir Path directory;

  private static TestCluster secure(String name, int size, String... flags) {
    return TestCluster.of(name, size, flags).withTls().withUsers();
  }

  /// A member with the authority of `first`, whose root is the certificate `root`.
  private TestCluster beside(TestCluster first, List<Integer> ports, String... flags) {
    var second = TestCluster.single(directory.resolve("second"), ports, flags).withHttps();
    var _ = second.startInProcess(0, first.certificates().serverFlags().toArray(String[]::new));
    second.member(0).awaitReady(TestCluster.READY);
    return second;
  }

  @Test
  void restores_neither_revive_a_binding_nor_give_it_to_a_copy() {
    try (var cluster = secure("binding-restores", 1, COST).found()) {
      var backups = directory.resolve("backups");
      var restore = "backup restore " + backups + " ";
      var api = CertifiedClient.at(cluster, 0, "api");
      var leaked = CertifiedClient.at(cluster, 0, "leaked");
      var newer = CertifiedClient.at(cluster, 0, "newer");
      cluster.ok("tenant create team --certificate-name=api");
      cluster.ok("tenant bind team --certificate-name=leaked");
      api.ok("put owner saved");
      cluster.ok("backup save --yes", backups);
      cluster.ok("tenant unbind --certificate-name=leaked");
      cluster.ok("tenant bind team --certificate-name=newer");
      api.ok("put owner present");

      cluster.ok(restore + "--keyspace=team --as=copy");
      assertThat(api.owner()).isEqualTo("present");
      assertThat(api.run("--keyspace=copy get owner").exit()).isOne();

      for (var scope : List.of("team", "default", "default --users=saved")) {
        cluster.ok(restore + "--replace --keyspace=" + scope);
        assertThat(api.owner()).as(scope).isEqualTo("saved");
        assertThat(newer.owner()).as(scope).isEqualTo("saved");
        assertThat(leaked.owner()).as(scope).contains(BLOCKED);
      }

      cluster.ok(restore + "--keyspace=team --replace --users=saved");
      assertThat(api.owner()).isEqualTo("saved");
      Eventually.until(newer::owner, error -> error.contains(BLOCKED));

      cluster.ok("keyspace drop team");
      cluster.ok(restore + "--keyspace=team");
      assertThat(api.owner()).contains(BLOCKED);
      cluster.ok("tenant bind team --certificate-name=api");
      assertThat(api.owner()).isEqualTo("saved");

      try (var empty = beside(cluster, LoopbackPorts.free(2), COST)) {
        var files = cluster.certificates();
        new CertifiedClient(files, "root", empty.clientPort(0)).ok(restore.strip());
        assertThat(new CertifiedClient(files, "api", empty.clientPort(0)).owner())
            .isEqualTo("saved");
      }
    }
  }

  @Test
  void a_standby_has_the_bindings_and_the_blocks_after_a_failover() {
    var ports = LoopbackPorts.free(2);
    try (var east = secure("binding-standby", 1, COST)) {
      var files = east.certificates();
      var login =
          List.of(
              "--peer-cluster-ca-file=" + files.file("authority.pem"),
              "--peer-cluster-cert-file=" + files.file("root.pem"),
              "--peer-cluster-key-file=" + files.file("root.key"));
      east.found();
      east.ok("keyspace create earlier");
      east.ok("keyspace drop earlier");
      east.ok("tenant create team --certificate-name=api");
      east.ok("tenant bind team --certificate-name=leaked");
      var flags = new ArrayList<>(login);
      flags.add("--peer-cluster=west=https://127.0.0.1:" + ports.getFirst());
      east.member(0).stop();
      east.settings(0, flags.toArray(String[]::new));
      east.restart(0);
      east.member(0).awaitReady(TestCluster.READY);
      flags.set(flags.size() - 1, "--peer-cluster=east=" + east.url(0));
      try (var west = beside(east, ports, flags.toArray(String[]::new))) {
        var root = new CertifiedClient(files, "root", west.clientPort(0));
        root.ok("standby follow east");
        Eventually.until(() -> root.run("tenant list").out(), all -> all.contains("leaked, team"));
        east.ok("tenant unbind --certificate-name=leaked");
        east.ok("tenant create later --certificate-name=api-later");
        CertifiedClient.at(east, 0, "api").ok("put owner team");
        CertifiedClient.at(east, 0, "api-later").ok("put owner later");
        Eventually.until(() -> root.run("standby verify"), ran -> ran.exit() == 0);
        // The client retries until its deadline, which may interrupt the last attempt.
        Eventually.until(
            () -> root.run("tenant unbind --certificate-name=api --command-timeout=3s").err(),
            error -> error.contains("change keyspaces in the cluster east"));

        east.member(0).stop();
        root.ok("standby failover --yes --primary-is-stopped");

        assertThat(new CertifiedClient(files, "api", root.port()).owner()).isEqualTo("team");
        assertThat(new CertifiedClient(files, "api-later", root.port()).owner()).isEqualTo("later");
        assertThat(new CertifiedClient(files, "leaked", root.port()).owner()).contains(BLOCKED);
      }
    }
  }

  /// The third member starts alone, so it cannot know the changes that it has missed.
  @Test
  void a_member_that_has_missed_changes_waits_for_them() throws Exception {
    try (var cluster = secure("binding-lag", 3, COST).found()) {
      cluster.ok("tenant create old --certificate-name=leaked");
      var leaked = CertifiedClient.at(cluster, 2, "leaked");
      leaked.ok("put owner old");
      cluster.member(2).stop();
      cluster.ok("tenant unbind --certificate-name=leaked");
      var created = cluster.run("tenant create team --certificate-name=api");
      assertThat(created.exit()).isEqualTo(7);
      assertThat(created.err()).contains("n3 has not reported");
      cluster.member(0).stop();
      cluster.member(1).stop();
      cluster.restart(2);

      var channel = CertifiedClient.at(cluster, 2, "api").channel("127.0.0.1");
      try {
        var operator = CertifiedClient.at(cluster, 2, "client");
        Eventually.until(() -> operator.run("member list --consistency=s").err(), String::isEmpty);
        assertThat(leaked.put("127.0.0.1", "k", "hasleader", "true")).contains("no leader");
        var request = LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build();
        var early = LeaseGrpc.newFutureStub(channel).withWaitForReady().leaseGrant(request);
        awaitEarlierCalls(channel);
        cluster.restart(0);
        cluster.restart(1);
        try {
          assertThat(early.get().getID()).isEqualTo(7);
        } catch (ExecutionException slowStart) {
          assertThat(slowStart).hasMessageContaining("UNAVAILABLE");
          cluster.member(2).awaitReady(TestCluster.READY);
          var _ = LeaseGrpc.newBlockingStub(channel).leaseGrant(request);
        }
      } finally {
        channel.shutdownNow();
      }
      assertThat(cluster.ok("lease list")).contains("found 0 leases");
      assertThat(CertifiedClient.at(cluster, 2, "api").ok("lease list")).contains("found 1 leases");
      assertThat(leaked.owner()).contains(BLOCKED);
    }
  }

  /// A member refuses an unknown method at once, and reads the calls of a connection in order.
  private static void awaitEarlierCalls(Channel channel) {
    var unknown = KVGrpc.getPutMethod().toBuilder().setFullMethodName("no.Such/Method").build();
    assertThatThrownBy(() ->
            ClientCalls.blockingUnaryCall(
                channel,
                unknown,
                CallOptions.DEFAULT.withWaitForReady(),
                PutRequest.getDefaultInstance()))
        .hasMessageContaining("UNIMPLEMENTED");
  }

  @Test
  void other_ports_do_not_lead_a_certificate_elsewhere() throws Exception {
    var ports = LoopbackPorts.free(3);
    try (var cluster =
        secure(
                "binding-ports",
                1,
                COST,
                "--keyspace-listen=team=https://127.0.0.1:%d,open=https://127.0.0.1:%d"
                    .formatted(ports.get(0), ports.get(1)),
                "--listen-metrics-urls=https://127.0.0.1:" + ports.get(2),
                "--client-cert-allowed-cn=client,api")
            .found()) {
      cluster.ok("keyspace create open");
      cluster.ok("tenant create team --certificate-name=api");
      var files = cluster.certificates();
      var http = HttpClient.Version.HTTP_1_1;
      new CertifiedClient(files, "api", ports.get(0)).ok("put owner team");
      var atOther = new CertifiedClient(files, "api", ports.get(1));
      assertThat(atOther.owner()).contains("bound to one keyspace");
      assertThat(atOther.request(http, "/v3/kv/range", "{'key':'aw=='}")).startsWith("403");
      var atMetrics = new CertifiedClient(files, "api", ports.get(2));
      assertThat(atMetrics.request(http, "/metrics", "")).startsWith("403");
      assertThat(atMetrics.request(http, "/livez", "")).startsWith("200");
      assertThat(new CertifiedClient(files, "client", ports.get(2)).request(http, "/metrics", ""))
          .startsWith("200");
      assertThat(cluster.refused("tenant bind team --certificate-name=unlisted"))
          .contains("--client-cert-allowed-cn");
      // The probes are those of its keyspace: the member's own ones can name other keyspaces.
      assertThat(atMetrics.request(http, "/health", "", "concord-keyspace", "default"))
          .startsWith("403");
    }
  }

  @Test
  void a_witness_refuses_keyspaces_at_once_and_tells_tenants_nothing() {
    try (var cluster = secure("binding-witness", 2, COST).found(1)) {
      cluster.ok("tenant create team --certificate-name=api");
      cluster.ok("member add n2 --witness --peer-urls=" + cluster.peerUrl(1));
      var _ = cluster.startInProcess(1, cluster.all(), "--initial-cluster-state=existing");
      cluster.member(1).awaitReady(TestCluster.READY);
      var root = CertifiedClient.at(cluster, 1, "root");
      var api = CertifiedClient.at(cluster, 1, "api");
      for (var keyspace : List.of("team", "unknown")) {
        assertThat(root.put("127.0.0.1", "k", "concord-keyspace", keyspace)).contains(WITNESS);
      }

      Eventually.until(() -> page(api, "/metrics"), page -> page.contains(WITNESS));
      assertThat(page(api, "/debug/vars")).contains(WITNESS);
      assertThat(api.run("member list --consistency=s").err()).contains(WITNESS);
      assertThat(page(root, "/metrics")).startsWith("200").doesNotContain("team");

      cluster.ok("tenant unbind --certificate-name=api --forget");
      Eventually.until(() -> page(api, "/debug/vars"), page -> page.startsWith("200"));
    }
  }

  /// A change of its binding closes the connection of a client.
  private static String page(CertifiedClient client, String path) {
    try {
      return client.request(HttpClient.Version.HTTP_1_1, path, "");
    } catch (IOException | InterruptedException e) {
      return e.toString();
    }
  }

  @Test
  void the_command_reports_settings_that_leave_a_tenant_unprotected() {
    try (var cluster = TestCluster.inProcess("binding-open", 1, COST)) {
      var create = "tenant create team --certificate-name=api";
      assertThat(cluster.refused(create)).contains("the default keyspace has no authentication");
      assertThat(cluster.ok("keyspace list")).isEqualTo("default");

      cluster.ok("user add root:secret");
      cluster.ok("auth enable");
      var ran = cluster.run("--user=root:secret " + create);
      assertThat(ran.exit()).isEqualTo(7);
      assertThat(ran.out()).isEmpty();
      assertThat(ran.err()).contains("n1 does not check client certificates");
      assertThat(cluster.refused("--keyspace=team get k")).contains("user name is empty");
    }
  }
}
