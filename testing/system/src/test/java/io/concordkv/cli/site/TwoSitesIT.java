package io.concordkv.cli.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.local.SiteRelay;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.cli.programs.Ran;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// One member in each of two datacenters, in this process.
final class TwoSitesIT {
  private final List<Integer> ports = LoopbackPorts.free(6);

  @TempDir Path directory;

  private String url(int port) {
    return "http://127.0.0.1:" + ports.get(port);
  }

  private static ServerOptions options(String... flags) {
    return ServerOptions.of(ServerSettings.of(List.of(flags), Map.of(), List.of()), "data");
  }

  private InProcessServer start(int number, String site) {
    return start(number, site, number + 2, "east=" + url(2) + ",west=" + url(3));
  }

  private InProcessServer start(int number, String site, int peer, String cluster) {
    return TestCluster.single(directory.resolve(site), List.of(ports.get(number), ports.get(peer)))
        .startInProcess(
            0,
            "--name=" + site,
            "--initial-cluster=" + cluster,
            "--node-labels=datacenter=" + site);
  }

  private Ran concord(String line) {
    return LocalCommand.run(("--endpoints=" + url(0) + " " + line).split(" "));
  }

  @Test
  void clients_and_keyspaces_choose_their_datacenter() throws IOException {
    try (var east = start(0, "east");
        var relay = new SiteRelay(Duration.ofMillis(300))) {
      try (var west = start(1, "west")) {
        Eventually.holds(
            "both have labels",
            Trial.PATIENCE,
            () ->
                concord("datacenter list -w fields")
                    .out()
                    .matches("(?s)\"Name\" : \"east.*\"Name\" : \"west.*"));
        assertThat(concord("keyspace create k --shards=2 --leader-in=West").err())
            .contains("k stops if the datacenter east or west is lost");
        var backups = directory.resolve("backups");
        concord("backup save --yes " + backups).succeeded();
        concord("backup restore --keyspace=k --replace " + backups).succeeded();
        assertThat(concord("keyspace describe k").out()).contains("\"LeaderIn\" : \"west\"");
        assertThat(concord("keyspace alter k --datacenters=south").err())
            .contains("The datacenters are [east, west]");
        assertThat(concord("keyspace alter k --leader-in= -w fields").succeeded())
            .doesNotContain("LeaderIn");
        assertThat(concord("datacenter list").out()).contains("default, k");
        relay.forward(ports.get(4), ports.get(1), "west", _ -> "east");
        expectCallsAt(east, ClientOptions.of(url(4), url(0)));
        expectCallsAt(west, ClientOptions.of(url(0), url(4)).withDatacenter("West"));
        assertThat(concord("--keyspace=k put a 1").succeeded()).contains("OK");
        assertThat(concord("--keyspace=k get a --prefix").succeeded()).isEqualTo("a\n1\n");
      }
      assertThat(concord("--keyspace=k get a --prefix --max-staleness=1h").succeeded())
          .isEqualTo("a\n1\n");
      assertThat(concord("--keyspace=k get a --max-staleness=1ms --command-timeout=300ms").exit())
          .isNotZero();
    }
  }

  private static void expectCallsAt(InProcessServer server, ClientOptions options) {
    try (var client = ConcordClient.open(options.withCallTimeout(Trial.PATIENCE))) {
      Eventually.holds(
          "calls arrive there",
          Trial.PATIENCE,
          () -> client.kv().put("a", "b").getHeader().getMemberId() == server.member());
    }
  }

  @Test
  void slow_links_lengthen_the_election_timeout() {
    assertThat(options("--max-round-trip=80ms").node().electionTimeout()).hasSeconds(1);
    assertThat(options("--max-round-trip=200ms").node().electionTimeout()).hasSeconds(2);
    assertThat(options().node().raft().maxInflightMessages()).isEqualTo(256);
    assertThat(options("--max-round-trip=80ms").node().raft().maxInflightMessages())
        .isEqualTo(2048);
    assertThatThrownBy(() -> options("--max-round-trip=80"))
        .hasMessageContaining("--max-round-trip");
    assertThatThrownBy(() -> options("--max-round-trip=200ms", "--election-timeout=1000"))
        .hasMessageContaining("use 2000");
  }

  @Test
  @Tag("long")
  void a_member_without_a_replica_passes_calls_on_within_its_datacenter() {
    try (var east = startOfThree(0, "east");
        var west = startOfThree(1, "west");
        var _ = startOfThree(2, "north");
        var client =
            ConcordClient.open(
                ClientOptions.of(url(2)).withKeyspace("k").withCallTimeout(Trial.PATIENCE))) {
      Eventually.holds(
          "it is drained", Trial.PATIENCE, () -> concord("node drain north").exit() == 0);
      concord("keyspace create k --replicas=2").succeeded();
      Map.of("east", east, "west", west)
          .forEach((site, server) -> {
            concord("node label north datacenter=" + site).succeeded();
            Eventually.holds(
                "calls arrive in " + site,
                Trial.PATIENCE,
                () -> client.kv().put("a", "b").getHeader().getMemberId() == server.member());
          });
    }
  }

  private InProcessServer startOfThree(int number, String site) {
    return start(
        number, site, number + 3, "east=" + url(3) + ",west=" + url(4) + ",north=" + url(5));
  }
}
