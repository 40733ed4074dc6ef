package io.concordkv.cli.secure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.cli.programs.InstalledProgram;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.readiness.ProductionCheck;
import io.concordkv.cli.text.WordSplitter;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `concord doctor --production`, with the defaults and with the configuration of the manual.
final class ProductionIT {
  private static final Path PAGE =
      Path.of(System.getProperty("concord.root", "../.."), "docs/operate/production.md");
  private static final Pattern BLOCK = Pattern.compile("(?s)```(?:sh|yaml)\n(.*?)```");
  private static final Pattern ADDRESS = Pattern.compile("10\\.0\\.([12])\\.([123])(?::(\\d+))?");
  private static final String PASSWORD = "secret";
  private static final String DOCTOR = "concord doctor --production --user=root";

  private final List<InProcessServer> servers = new ArrayList<>();
  private final Map<String, String> environment =
      new HashMap<>(Map.of("CONCORD_COMMAND_TIMEOUT", "30s"));
  private final List<Integer> ports = LoopbackPorts.free(18);

  @TempDir private Path directory;

  @AfterEach
  void stop() {
    assertAll(servers.stream().map(server -> server::stop));
  }

  @Test
  void the_page_explains_each_check() throws IOException {
    for (var check : ProductionCheck.values()) {
      assertThat(Files.readString(PAGE)).contains("\n| `" + check.key() + "` | ");
    }
  }

  @Test
  void the_defaults_fail_and_a_missing_permission_is_no_pass() {
    try (var cluster = TestCluster.in(directory, 1, "--bcrypt-cost=4").found()) {
      cluster.ok("keyspace create orders");
      var ran = cluster.run("doctor --production");
      assertThat(ran.exit()).isOne();
      assertThat(ran.out())
          .startsWith("Not ready for production: 2 passed, 13 failed, 0 could not be checked")
          .contains("passed   memory ", "admit any client: orders", "--cors=none");
      assertThat(ran.out().split("next: ", -1)).hasSize(14);

      var allButMemory =
          "--waive=Health,replicas,zones,client-tls, peer_tls,users,keyspaces,web-pages,revoked-streams,compaction,quota,safeguards,backup,standby";
      assertThat(cluster.ok("doctor --production -w json", allButMemory))
          .startsWith("{\"ready\":true,")
          .contains("{\"name\":\"standby\",\"status\":\"waived\"");
      assertThat(cluster.refused("doctor --production --waive=tls"))
          .contains("client-tls, peer-tls");
      assertThat(cluster.refused("doctor --waive=standby")).contains("needs --production");

      cluster.ok("user add root:secret");
      cluster.ok("user add web:secret");
      cluster.ok("auth enable");
      for (var login : List.of("", "--user=web:secret")) {
        ran = cluster.run("doctor --production " + login, allButMemory);
        assertThat(ran.exit()).isOne();
        assertThat(ran.out()).contains("UNKNOWN  memory ", "--user=root");
      }

      // The users of the cluster do not protect the keyspace, but its own ones do.
      var asRoot = "doctor --production --user=root:secret";
      assertThat(cluster.run(asRoot).out()).contains("passed   users ", "admit any client: orders");
      cluster.ok("--keyspace=orders user add root:other");
      cluster.ok("--keyspace=orders auth enable");
      assertThat(cluster.run(asRoot).out())
          .contains("New keyspaces start open")
          .doesNotContain("admit any client");
    }
  }

  @Tag("long")
  @Test
  void the_configuration_of_the_manual_passes() throws IOException {
    var _ = InstalledProgram.assume("openssl", "openssl");
    var blocks =
        BLOCK.matcher(Files.readString(PAGE)).results().map(each -> each.group(1)).toList();
    assertThat(blocks).hasSize(4);
    var script = "cd \"$1\"\n" + local(blocks.get(0));
    Ran.program(Map.of(), "", List.of("sh", "-ec", script, "sh", directory.toString())).succeeded();

    start(blocks.get(1), 'e');
    blocks.get(2).lines().forEach(this::follow);
    start(exchanged(blocks.get(1)) + "standby-of: east\n", 'w');
    blocks.get(3).lines().forEach(this::follow);
    assertThat(run(DOCTOR).succeeded()).startsWith("Ready for production: 15 passed");
    follow(DOCTOR + " --endpoints=https://10.0.2.1:2379 --waive=backup");

    follow("concord keyspace create large --quota-bytes=900000000000000000 --user=root");
    var _ = Eventually.until(() -> run(DOCTOR), ran -> ran.out().contains("fill a disk: large"));
    follow("concord keyspace alter large --quota-bytes=1000000 --user=root");
    follow(DOCTOR);

    servers.remove(2).stop();
    var degraded = Eventually.until(() -> run(DOCTOR), ran -> ran.out().contains("e3 is down"));
    assertThat(degraded.exit()).isOne();
    assertThat(degraded.out()).containsPattern("UNKNOWN +quota +No report came from e3");
  }

  /// Starts the three members of a cluster, with the settings of its first one as their model.
  private void start(String model, char letter) throws IOException {
    int shared = model.indexOf("# The cluster");
    for (int i = 1; i <= 3; i++) {
      var name = String.valueOf(letter) + i;
      var own =
          model
              .substring(0, shared)
              .replace(letter + "1", name)
              .replace(".1:", "." + i + ":")
              .replace("zone=a", "zone=" + "abc".charAt(i - 1))
              .replace("/var/lib/concordkv", directory.resolve(name).toString());
      var file =
          Files.writeString(
              directory.resolve(name + ".yaml"), local(own + model.substring(shared)));
      servers.add(new InProcessServer(List.of("--config-file=" + file)));
    }
  }

  /// Exchanges the names and addresses of both clusters.
  private static String exchanged(String settings) {
    var others = Map.of("east", "west", "west", "east", "10.0.1.", "10.0.2.", "10.0.2.", "10.0.1.");
    return Pattern.compile("east|west|10\\.0\\.[12]\\.|\\be(?=[123]\\b)")
        .matcher(settings)
        .replaceAll(found -> others.getOrDefault(found.group(), "w"));
  }

  /// Replaces the addresses, paths and passwords of the page by those of this test.
  private String local(String text) {
    return ADDRESS
        .matcher(text)
        .replaceAll(found -> {
          if (found.group(3) == null) {
            return "127.0.0.1";
          }
          int member = 3 * Integer.parseInt(found.group(1)) + Integer.parseInt(found.group(2)) - 4;
          return "127.0.0.1:" + ports.get(3 * member + Integer.parseInt(found.group(3)) - 2379);
        })
        .replace("/etc/concordkv/tls", directory.toString())
        .replace("/mnt/backups", directory.resolve("backups").toString())
        .replace("STANDBY_PASSWORD", PASSWORD);
  }

  /// Repeats a command until it succeeds, since the members may still start or copy.
  private void follow(String line) {
    if (line.startsWith("export ")) {
      WordSplitter.of(local(line)).stream()
          .skip(1)
          .map(word -> word.split("=", 2))
          .forEach(pair -> environment.put(pair[0], pair[1]));
    } else {
      var _ = Eventually.until(() -> run(line), ran -> ran.exit() == 0);
    }
  }

  private Ran run(String line) {
    var words = WordSplitter.of(local(line));
    return LocalCommand.run(
        environment, (PASSWORD + "\n").repeat(2), words.subList(1, words.size()));
  }
}
