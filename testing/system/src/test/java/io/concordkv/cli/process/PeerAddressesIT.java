package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Members whose peer URLs are outdated, or change one after the other, and the probes of the peer
/// port.
final class PeerAddressesIT {
  @TempDir Path directory;

  private static void awaitWrites(TestCluster nodes) {
    for (int i = 0; i < nodes.size(); i++) {
      int index = i;
      Eventually.holds(
          TestCluster.name(index) + " accepts a write",
          TestCluster.READY,
          () -> nodes.runAt(index, "put a 1").out().contains("OK"));
    }
  }

  private static String id(TestCluster nodes, int index) {
    return nodes
        .ok("member list")
        .lines()
        .filter(line -> line.contains(", " + TestCluster.name(index) + ", "))
        .map(line -> line.substring(0, line.indexOf(',')))
        .findFirst()
        .orElseThrow();
  }

  private static void restart(TestCluster nodes, int index, String... flags) {
    nodes.member(index).close();
    nodes.startInProcess(index, flags).awaitReady(TestCluster.READY);
  }

  private static void awaitDoctor(TestCluster nodes, String text, boolean present) {
    Eventually.holds(
        "doctor " + (present ? "says " : "no longer says ") + text,
        TestCluster.READY,
        () -> nodes.runAt(0, "doctor").out().contains(text) == present);
  }

  @Test
  void a_member_at_a_new_address_serves_and_doctor_names_its_update() {
    try (var nodes = TestCluster.in(directory, 2).found()) {
      var ports = LoopbackPorts.free(1);
      var moved = "http://127.0.0.1:" + ports.getFirst();
      var update = "member update " + id(nodes, 1) + " --peer-urls=";
      restart(nodes, 1, "--listen-peer-urls=" + moved);
      awaitWrites(nodes);
      awaitDoctor(nodes, update + moved, true);

      // Nobody listens at the first URL.
      nodes.ok(update + "http://127.0.0.1:1," + moved);
      awaitDoctor(nodes, "member update", false);
    }
  }

  private static String get(String url) throws IOException {
    try (var body = URI.create(url).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void the_peer_port_answers_the_probes_of_etcd() throws IOException {
    try (var nodes = TestCluster.in(directory, 1).found()) {
      assertThat(get(nodes.peerUrl(0) + "/version?x")).isEqualTo(get(nodes.url(0) + "/version"));
      assertThat(get(nodes.peerUrl(0) + "/raft/probing"))
          .matches("\\{\"OK\":true,\"Now\":\"[-0-9]+T[:.0-9]+Z\"}\n");
    }
  }

  @Test
  @Tag("long")
  void members_move_to_peer_tls_in_turn() throws Exception {
    var files = new TestAuthority(directory);
    files.issue("peer", "member", "127.0.0.1");
    try (var nodes = TestCluster.in(directory, 3).found()) {
      for (int i = 0; i < nodes.size(); i++) {
        var secure = nodes.peerUrl(i).replace("http:", "https:");
        nodes.ok("member update " + id(nodes, i) + " --peer-urls=" + secure);
        restart(
            nodes,
            i,
            "--listen-peer-urls=" + secure,
            "--peer-cert-file=" + files.path("peer.pem"),
            "--peer-key-file=" + files.path("peer.key"),
            "--peer-trusted-ca-file=" + files.path("authority.pem"));
        awaitWrites(nodes);
      }
    }
  }
}
