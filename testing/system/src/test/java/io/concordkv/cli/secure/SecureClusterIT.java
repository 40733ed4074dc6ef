package io.concordkv.cli.secure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Etcdctl;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.shadow.RunningCommand;
import io.concordkv.client.ClientException;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Servers with TLS for clients and between members.
final class SecureClusterIT {
  private @TempDir Path directory;

  private static Ran concord(String endpoint, List<String> flags, String... command) {
    var words =
        Stream.of(Stream.of(command), Stream.of("--endpoints=" + endpoint), flags.stream())
            .flatMap(each -> each)
            .toArray(String[]::new);
    return LocalCommand.run(words);
  }

  /// The last server starts with certificates of another authority. It can take part only if the
  /// running ones use them, too.
  @Tag("long")
  @Test
  void certificates_of_a_running_cluster_can_be_replaced() {
    try (var cluster = new SecureCluster(directory, 3)) {
      cluster.withProcesses().found();
      try (var client = cluster.clientAt(0)) {
        client.kv().put("a", "1");
      }
      cluster.server(2).stop();
      cluster.certificates().replace();
      cluster.restart(2);
      cluster.server(2).awaitReady(TestCluster.READY);
      for (int i = 0; i < 3; i++) {
        try (var client = cluster.clientAt(i)) {
          client.kv().put("a", "from " + i);
          assertThat(client.kv().get("a").orElseThrow().getValue().toStringUtf8())
              .isEqualTo("from " + i);
        }
      }
    }
  }

  @Test
  void a_key_that_boringssl_lacks_is_rejected_and_the_log_has_the_remedy()
      throws NoSuchAlgorithmException {
    try (var cluster = new SecureCluster(directory, 1)) {
      cluster.found();
      cluster.certificates().rekeyClient(KeyPairGenerator.getInstance("Ed448").generateKeyPair());
      try (var client = cluster.clientAt(0)) {
        if (Boolean.getBoolean("io.netty.handler.ssl.noOpenSsl")) {
          // The member already runs with the remedy.
          assertThat(client.kv().get("a")).isEmpty();
          return;
        }
        assertThatThrownBy(() -> client.kv().get("a"))
            .isInstanceOf(ClientException.Unreachable.class);
      }
      Eventually.until(cluster.member(0)::output, log -> log.contains("noOpenSsl=true"));
    }
  }

  @Test
  void a_shadow_logs_in_if_its_certificate_names_no_copied_user() {
    try (var etcd = TestCluster.inProcess("secure-shadow", 1, "--bcrypt-cost=4");
        var cluster = new SecureCluster(directory, 1)) {
      cluster.found();
      etcd.ok("user add root:pw");
      etcd.ok("auth enable");
      var flags = " " + String.join(" ", cluster.certificates().clientFlags());
      var start = "shadow start --etcd-user=root:pw --etcd=" + etcd.endpoints() + flags;
      try (var follower = new RunningCommand(cluster, start)) {
        follower.says("loaded a snapshot");
        Eventually.until(
            () -> cluster.run("shadow status --user=root:pw").out(),
            text -> text.contains("State: following etcd"));
      }
    }
  }

  @Test
  void a_member_joins_over_tls() {
    join("tcp");
  }

  @Tag("long")
  @Test
  void a_member_joins_over_grpc_with_tls() {
    join("grpc");
  }

  private void join(String transport) {
    try (var cluster = new SecureCluster(directory, 2, "--peer-transport=" + transport)) {
      cluster.found(1);
      concord(
              cluster.url(0),
              cluster.certificates().clientFlags(),
              "member",
              "add",
              "n1",
              "--peer-urls=" + cluster.peerUrl(1))
          .succeeded();
      cluster
          .startInProcess(1, cluster.all(), "--initial-cluster-state=existing")
          .awaitReady(TestCluster.READY);
      try (var client = cluster.clientAt(1)) {
        client.kv().put("a", "1");
      }
      try (var client = cluster.clientAt(0)) {
        assertThat(client.kv().get("a")).isPresent();
      }
    }
  }

  @Test
  void client_programs_connect_and_name_the_cause_of_a_failure() {
    try (var cluster = new SecureCluster(directory, 1)) {
      cluster.found(1);
      var url = cluster.url(0);
      var bare = url.substring("https://".length());
      var all = cluster.certificates().clientFlags();
      assertThat(concord(url, all, "put", "a", "1").succeeded()).isEqualTo("OK\n");
      assertThat(concord(bare, all, "get", "a").succeeded()).isEqualTo("a\n1\n");
      assertThat(concord("http://" + bare, all, "get", "a").err())
          .contains("the server speaks TLS, but the URL says http: use https://");
      assertThat(concord(url, List.of(), "get", "a").err())
          .contains("unknown authority", "give its CA with --cacert")
          .doesNotContain("Is the server running?");
      assertThat(concord(url, all.subList(0, 1), "get", "a").err())
          .contains("the server requires a client certificate")
          .doesNotContain("Is the server running?");
      assertThat(
              concord(
                      url.replace("127.0.0.1", "127.0.0.2"),
                      List.of("--insecure-skip-tls-verify"),
                      "get",
                      "a")
                  .exit())
          .isNotZero();
      Etcdctl.assumePresent();
      var arguments = new ArrayList<>(all);
      arguments.addAll(List.of("get", "a"));
      assertThat(Etcdctl.run(url, "", arguments).succeeded()).isEqualTo("a\n1\n");
    }
  }

  @Test
  void unix_sockets_serve_clients_with_and_without_tls() {
    var socket = "unix://" + directory.resolve("s");
    var secure = "unixs://" + directory.resolve("t");
    try (var cluster =
        new SecureCluster(
            directory,
            1,
            "--listen-client-urls=" + socket + "," + secure,
            "--advertise-client-urls=" + socket)) {
      for (int run = 0; run < 2; run++) {
        // The killed process leaves the files of its sockets to the second run.
        cluster.withProcesses().found();
        var ran = concord(socket, List.of(), "put", "a", "1");
        assertThat(ran.succeeded()).isEqualTo("OK\n");
        assertThat(ran.err()).isEmpty();
        assertThat(concord(secure, cluster.certificates().clientFlags(), "get", "a").succeeded())
            .isEqualTo("a\n1\n");
        // A Unix socket may lose the TLS alert that the server sends before it closes.
        assertThat(concord(secure.replace("unixs", "unix"), List.of(), "get", "a").err())
            .contains("the server speaks TLS", "use unixs://");
        Eventually.holds(
            "the refusal is logged",
            TestCluster.READY,
            () -> cluster.server(0).output().contains("rejected client=" + directory.resolve("t")));
        assertThat(cluster.server(0).output()).doesNotContain("SO_KEEPALIVE");
        cluster.server(0).stop();
      }
    }
  }
}
