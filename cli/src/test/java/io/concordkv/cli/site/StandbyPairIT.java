package io.concordkv.cli.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.Eventually;
import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.Ran;
import io.concordkv.cli.config.ServerSettings;
import io.concordkv.cli.options.ServerOptions;
import io.concordkv.cli.process.RunningServer;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Two single members with users, in this process.
final class StandbyPairIT {
  private static final int EAST = 0;
  private static final int WEST = 1;

  private final List<Integer> ports = LoopbackPorts.free(4);
  private final List<Object> ends = new CopyOnWriteArrayList<>();

  @TempDir Path directory;

  private String url(int port) {
    return "http://127.0.0.1:" + ports.get(port);
  }

  private RunningServer start(int site) {
    var flags =
        List.of(
            "--data-dir=" + directory.resolve("site" + site),
            "--listen-client-urls=" + url(site),
            "--listen-peer-urls=" + url(site + 2),
            "--peer-cluster=East=" + url(EAST) + ", west=" + url(WEST),
            "--peer-cluster-user=root:secret",
            "--bcrypt-cost=4");
    return RunningServer.start(
        ServerOptions.of(ServerSettings.of(flags, Map.of(), List.of()), ""), ends::add, ends::add);
  }

  private Ran concord(int site, String line) {
    return LocalCommand.run(
        ("--user=root:secret --endpoints=" + url(site) + " " + line).split(" "));
  }

  private int probe(int site, String path) throws IOException {
    var connection = (HttpURLConnection) URI.create(url(site) + path).toURL().openConnection();
    try {
      return connection.getResponseCode();
    } finally {
      connection.disconnect();
    }
  }

  @Test
  void a_client_keeps_its_watch_and_its_lease_over_a_switchover() throws Exception {
    try (var east = start(EAST);
        var west = start(WEST);
        var client =
            ConcordClient.open(
                ClientOptions.of(url(WEST), url(EAST))
                    .withUser("root", "secret")
                    .withCallTimeout(Trial.PATIENCE))) {
      List.of("user add root:secret", "auth enable", "put some data")
          .forEach(line -> concord(EAST, line).succeeded());
      follow();
      assertThat(
              List.of(
                  probe(EAST, "/readyz/primary"),
                  probe(WEST, "/readyz/primary"),
                  probe(WEST, "/readyz"),
                  probe(WEST, "/health")))
          .containsExactly(200, 503, 200, 200);
      var first = client.kv().put("k", "1").getHeader();
      assertThat(first.getClusterId()).isEqualTo(east.cluster());
      long lease = client.lease().grant(600).getID();
      try (var watch = client.watch().key("k")) {
        assertThat(concord(EAST, "standby switchover").succeeded())
            .contains("Role: standby", "Generation: 2");
        assertThat(client.lease().keepAliveOnce(lease).getTTL()).isEqualTo(600);
        assertThat(client.kv().put("k", "2").getHeader().getClusterId()).isEqualTo(west.cluster());
        assertThat(
                Objects.requireNonNull(watch.poll(Trial.PATIENCE))
                    .getEvents(0)
                    .getKv()
                    .getModRevision())
            .isEqualTo(first.getRevision() + 1);
      }
      assertThat(concord(EAST, "get k --max-staleness=1h --command-timeout=600ms").err())
          .contains("not the primary");
      assertThat(concord(EAST, "standby detach").err()).contains("nothing was changed");
      assertThat(concord(EAST, "standby detach --yes").succeeded()).contains("Role: alone");
    }
    assertThat(ends).isEmpty();
  }

  private void follow() {
    assertThat(concord(WEST, "standby follow west").err()).contains("cannot follow itself");
    assertThat(concord(WEST, "standby follow north").err()).contains("--peer-cluster");
    assertThat(concord(EAST, "standby follow west").err()).contains("has data");
    assertThat(concord(WEST, "standby follow EAST").succeeded()).contains("Role: standby");
    Eventually.holds(
        "the copy is complete",
        Trial.PATIENCE,
        () ->
            concord(WEST, "standby status").out().matches("(?s).*copy: complete.Lag: [0-3]\\..*"));
    assertThat(concord(WEST, "standby failover --yes --primary-is-stopped").err())
        .contains("is alive");
    assertThat(LocalCommand.run("standby", "status", "--endpoints=" + url(WEST)).err())
        .contains("user name is empty");
    assertThat(
            LocalCommand.run(
                    "standby",
                    "switchover",
                    "--user=root:secret",
                    "--endpoints=" + url(EAST) + "," + url(WEST))
                .err())
        .contains("several clusters");
  }
}
