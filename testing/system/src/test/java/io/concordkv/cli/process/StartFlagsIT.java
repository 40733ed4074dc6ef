package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Flags of etcd that change how a member starts.
final class StartFlagsIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @TempDir private Path directory;

  /// Starts the stand-in for etcd with a single address for clients and one for members.
  private ServerUnderTest etcd(String name, int clientPort, int peerPort, String... flags) {
    var arguments =
        new ArrayList<>(
            List.of(
                "etcd",
                "--name=" + name,
                "--data-dir=" + directory.resolve(name),
                "--listen-client-urls=http://127.0.0.1:" + clientPort,
                "--advertise-client-urls=http://127.0.0.1:" + clientPort,
                "--listen-peer-urls=http://127.0.0.1:" + peerPort,
                "--initial-advertise-peer-urls=http://127.0.0.1:" + peerPort));
    arguments.addAll(List.of(flags));
    return ServerUnderTest.start(directory.resolve(name + ".log"), arguments);
  }

  @Tag("long")
  @Test
  void members_find_each_other_in_another_cluster() {
    try (var registry = TestCluster.inProcess("registry", 1);
        var client = registry.client(Duration.ofSeconds(10))) {
      var _ = client.kv().put("/_etcd/registry/t1/_config/size", "2");
      var ports = LoopbackPorts.free(6);
      var flags =
          new String[] {
            "--discovery-token=t1", "--discovery-endpoints=http://" + registry.endpoints()
          };
      var first = etcd("a", ports.get(0), ports.get(1), flags);
      var second = etcd("b", ports.get(2), ports.get(3), flags);
      try {
        first.awaitReady(LIMIT);
        second.awaitReady(LIMIT);
        var third = etcd("c", ports.get(4), ports.get(5), flags);
        assertThat(third.awaitExit(LIMIT)).isEqualTo(1);
        assertThat(third.output()).contains("is complete");
        first.kill();
        first = etcd("a", ports.get(0), ports.get(1), flags);
        first.awaitReady(LIMIT);
      } finally {
        first.kill();
        second.kill();
      }
    }
  }

  @Test
  void a_member_without_a_list_of_members_is_told_how_to_join() {
    var ports = LoopbackPorts.free(2);
    var alone = etcd("a", ports.get(0), ports.get(1), "--initial-cluster-state=existing");
    assertThat(alone.awaitExit(LIMIT)).isEqualTo(1);
    assertThat(alone.output())
        .contains("names no other member", "concord member add a --peer-urls");
  }

  @Tag("long")
  @Test
  void the_log_can_be_on_another_disk_and_a_single_survivor_becomes_the_cluster()
      throws IOException {
    var ports = LoopbackPorts.free(4);
    var wal = directory.resolve("disk/wal");
    var cluster =
        "--initial-cluster=a=http://127.0.0.1:%d,b=http://127.0.0.1:%d"
            .formatted(ports.get(1), ports.get(3));
    var first = etcd("a", ports.get(0), ports.get(1), cluster, "--wal-dir=" + wal);
    var second = etcd("b", ports.get(2), ports.get(3), cluster);
    first.awaitReady(LIMIT);
    second.kill();
    first.kill();
    assertThat(wal).isNotEmptyDirectory();
    var wrong = etcd("a", ports.get(0), ports.get(1), cluster, "--wal-dir=" + directory);
    assertThat(wrong.awaitExit(LIMIT)).isEqualTo(1);
    assertThat(wrong.output()).contains("not in " + directory);
    first =
        etcd("a", ports.get(0), ports.get(1), cluster, "--wal-dir=" + wal, "--force-new-cluster");
    try {
      first.awaitReady(LIMIT);
      assertThat(first.output()).contains("made this member the only one");
    } finally {
      first.kill();
    }
  }

  @Test
  void the_log_has_the_format_and_the_file_of_etcd() throws IOException {
    var ports = LoopbackPorts.free(2);
    var log = directory.resolve("etcd.log");
    var server =
        etcd(
            "a",
            ports.get(0),
            ports.get(1),
            "--log-outputs=stderr," + log,
            "--max-wals=3",
            "--logger=zap");
    server.awaitReady(LIMIT);
    server.terminate(LIMIT);
    assertThat(Files.readAllLines(log))
        .allMatch(line -> line.startsWith("{\"level\":\"") && line.endsWith("}"))
        .anyMatch(
            line -> line.contains("\"msg\":\"ready to serve client requests\",\"name\":\"a\""))
        .anyMatch(line -> line.contains("--max-wals is accepted"));
  }

  @Test
  void the_log_names_the_address_of_the_console() {
    try (var cluster = TestCluster.start("console-address", 1)) {
      assertThat(cluster.server(0).output())
          .contains("web console url=http://127.0.0.1:" + cluster.clientPort(0) + "/console/");
    }
  }

  @Test
  void the_gateway_forwards_connections_to_a_member_that_works() {
    try (var cluster = TestCluster.inProcess("gateway", 1)) {
      var ports = LoopbackPorts.free(2);
      var gateway =
          ServerUnderTest.start(
              directory.resolve("gateway.log"),
              List.of(
                  "etcd",
                  "gateway",
                  "start",
                  "--listen-addr=127.0.0.1:" + ports.get(0),
                  "--endpoints=127.0.0.1:" + ports.get(1) + "," + cluster.endpoints()));
      try {
        Eventually.holds("the gateway listens", LIMIT, () -> gateway.output().contains("ready to"));
        var endpoint = "--endpoints=127.0.0.1:" + ports.get(0);
        assertThat(LocalCommand.run("put", "a", "b", endpoint).succeeded()).contains("OK");
        assertThat(LocalCommand.run("get", "a", endpoint).succeeded()).contains("b");
      } finally {
        gateway.kill();
      }
    }
    var proxy = ServerUnderTest.run("etcd", "grpc-proxy", "start", "--endpoints=127.0.0.1:1");
    assertThat(proxy.exit()).isEqualTo(1);
    assertThat(proxy.err()).contains("etcd gateway start");
  }
}
