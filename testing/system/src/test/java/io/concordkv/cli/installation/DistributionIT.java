package io.concordkv.cli.installation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.programs.Ran;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The content of the archive of `make dist`, in a directory of its own.
final class DistributionIT {
  private static final Path ROOT =
      Path.of(System.getProperty("concord.root", "../..")).toAbsolutePath().normalize();

  private static final Pattern LINK = Pattern.compile("]\\((?!http)([^)#]+)[^)]*\\)");
  private static final Pattern CODE = Pattern.compile("(?s)```.*?```");

  private static final Pattern PORT = Pattern.compile("(?<=127\\.0\\.0\\.1:)\\d+");

  @TempDir private static Path directory;

  private static Path home;

  @BeforeAll
  static void unpack() {
    home = directory.resolve("a b");
    var script = ROOT.resolve("packaging").resolve("dist.sh").toString();
    Ran.program(Map.of(), "", List.of(script, "tree", home.toString())).succeeded();
  }

  private static Ran run(Map<String, String> environment, String program, String... arguments) {
    var command = new ArrayList<>(List.of("sh", "-c", "cd / && exec \"$@\"", "sh"));
    command.add(home.resolve("bin").resolve(program).toString());
    command.addAll(List.of(arguments));
    return Ran.program(environment, "", command);
  }

  @Test
  void the_programs_run_from_any_directory() {
    assertThat(run(Map.of(), "concord", "--version").succeeded()).startsWith("concord ");
    assertThat(run(Map.of(), "etcd", "--version").succeeded())
        .contains("ConcordKV Version: ")
        .containsPattern("(?m)^Git SHA: ([0-9a-f]{12,}(-dirty)?|unknown)$");
  }

  @Test
  void the_shipped_plugins_load() {
    assertThat(run(Map.of(), "concord", "plugin", "list").succeeded())
        .contains("ldap", "oidc", "json-schema");
  }

  /// Returns the port for clients.
  private static int configureOneNode() throws IOException {
    var ports = LoopbackPorts.free(2);
    var example = Files.readString(home.resolve("config.example.env"));
    Files.writeString(
        home.resolve("config.env"),
        example
            .replace("SERVER_NODE_COUNT=3", "SERVER_NODE_COUNT=1")
            .replace("SERVER_CLIENT_PORT_BASE=2379", "SERVER_CLIENT_PORT_BASE=" + ports.get(0))
            .replace("SERVER_PEER_PORT_BASE=3379", "SERVER_PEER_PORT_BASE=" + ports.get(1)));
    return ports.get(0);
  }

  @Test
  void a_local_cluster_starts_and_serves() throws IOException {
    var endpoint = "--endpoints=127.0.0.1:" + configureOneNode();
    try {
      assertThat(run(Map.of(), "concord", "cluster", "start").succeeded()).contains("Now try:");
      assertThat(LocalCommand.run(endpoint, "put", "k", "v").succeeded()).isEqualTo("OK\n");
    } finally {
      run(Map.of(), "concord", "cluster", "delete");
      Files.delete(home.resolve("config.env"));
    }
  }

  @Tag("long")
  @Test
  void the_start_of_a_local_cluster_waits_for_a_stalled_node() throws Exception {
    configureOneNode();
    var log = Files.writeString(directory.resolve("log"), "").toFile();
    try {
      run(Map.of(), "concord", "cluster", "start").succeeded();
      signalNode("STOP");
      var again = start("cluster", "start");
      try {
        Eventually.until(() -> contentOf(log), text -> text.contains("already running"));
        assertThat(again.waitFor(Duration.ofSeconds(15))).as(contentOf(log)).isFalse();
      } finally {
        signalNode("CONT");
      }
      assertThat(again.waitFor()).as(contentOf(log)).isZero();
    } finally {
      run(Map.of(), "concord", "cluster", "delete");
      Files.delete(home.resolve("config.env"));
    }
  }

  @Tag("long")
  @Test
  void the_restart_of_a_local_cluster_keeps_its_keys_and_needs_no_login() throws IOException {
    var node = Map.of("CONCORD_ENDPOINTS", "127.0.0.1:" + configureOneNode());
    try {
      run(Map.of(), "concord", "cluster", "start").succeeded();
      run(node, "concord", "put", "hello", "mine").succeeded();
      run(Map.of(), "concord", "cluster", "start").succeeded();
      assertThat(run(node, "concord", "get", "hello").succeeded()).contains("mine");

      run(node, "concord", "user", "add", "root:pw").succeeded();
      run(node, "concord", "auth", "enable").succeeded();
      run(Map.of(), "concord", "cluster", "stop").succeeded();
      assertThat(run(Map.of(), "concord", "cluster", "start").succeeded())
          .contains("no key was checked");
    } finally {
      run(Map.of(), "concord", "cluster", "delete");
      Files.delete(home.resolve("config.env"));
    }
  }

  private static void signalNode(String signal) throws IOException {
    var pid = Files.readString(home.resolve(".cluster/nodes")).split(" ")[2];
    Ran.program(Map.of(), "", List.of("sh", "-c", "kill -" + signal + " " + pid)).succeeded();
  }

  private static Process start(String... arguments) throws IOException {
    var command = new ArrayList<>(List.of(home.resolve("bin/concord").toString()));
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command)
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("log").toFile()))
        .start();
  }

  private static void awaitPut(String endpoint) {
    try {
      Eventually.until(
          () -> LocalCommand.run("--endpoints=" + endpoint, "put", "k", "v"),
          ran -> ran.exit() == 0);
    } catch (AssertionError failure) {
      throw new AssertionError(contentOf(directory.resolve("log").toFile()), failure);
    }
  }

  @Tag("long")
  @Test
  void a_cluster_in_the_foreground_stops_its_nodes_at_its_end() throws Exception {
    int port = configureOneNode();
    var endpoint = "127.0.0.1:" + port;
    var file = home.resolve("config.env");
    var foreground = start("cluster", "run");
    try {
      awaitPut(endpoint);
      Eventually.until(
          () -> run(Map.of(), "concord", "cluster", "endpoints").succeeded(),
          (endpoint + "\n")::equals);
      foreground.destroy();
      foreground.waitFor();
      assertThatThrownBy(() -> new Socket(InetAddress.getLoopbackAddress(), port).close())
          .isInstanceOf(ConnectException.class);
    } finally {
      foreground.destroyForcibly();
      run(Map.of(), "concord", "cluster", "delete");
      Files.delete(file);
    }
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"single_node", "node1 node2 node3"})
  void the_shipped_settings_start_their_nodes(String names) throws Exception {
    var usualPorts = List.of(2379, 22379, 32379, 2380, 22380, 32380);
    var ports = LoopbackPorts.free(usualPorts.size());
    var nodes = new ArrayList<Process>();
    try {
      for (var name : names.split(" ", -1)) {
        var text =
            PORT.matcher(Files.readString(home.resolve("conf").resolve(name + ".yaml")))
                .replaceAll(each ->
                    ports.get(usualPorts.indexOf(Integer.valueOf(each.group()))).toString());
        var file = Files.writeString(directory.resolve(name + ".yaml"), text);
        nodes.add(start("server", "--config-file=" + file));
      }
      ports.subList(0, nodes.size()).forEach(port -> awaitPut("127.0.0.1:" + port));
      var members = LocalCommand.run("--endpoints=127.0.0.1:" + ports.getFirst(), "member", "list");
      assertThat(members.succeeded()).hasLineCount(nodes.size());
    } finally {
      for (var node : nodes) {
        node.destroyForcibly().waitFor();
      }
    }
  }

  /// The directory of the programs has a blank in its name.
  @Tag("long")
  @Test
  void the_commands_that_a_new_cluster_suggests_work_in_a_shell() throws IOException {
    var _ = configureOneNode();

    try {
      var suggested =
          run(Map.of(), "concord", "cluster", "start")
              .succeeded()
              .lines()
              .dropWhile(line -> !line.equals("Now try:"))
              .skip(1)
              .filter(line -> !line.matches(".* shell|\\s*etcdctl .*"))
              .toList();
      assertThat(suggested).hasSize(5);
      var commands = String.join(" &&", suggested);
      assertThat(Ran.program(Map.of(), "", List.of("sh", "-c", "cd / &&" + commands)).succeeded())
          .contains("greeting\nhello\n")
          .endsWith("Stopped 1 node.\n");
    } finally {
      run(Map.of(), "concord", "cluster", "delete");
      Files.delete(home.resolve("config.env"));
    }
  }

  @Test
  void an_old_java_is_reported() throws IOException {
    var old = directory.resolve("jdk-17");
    var bin = Files.createDirectories(old.resolve("bin"));
    Files.writeString(old.resolve("release"), "JAVA_VERSION=\"17.0.2\"\n");
    var java = Files.writeString(bin.resolve("java"), "#!/bin/sh\nexit 1\n");
    assertThat(java.toFile().setExecutable(true)).isTrue();
    var ran =
        run(
            Map.of(
                "JAVA_HOME", old.toString(),
                "PATH", bin + ":/usr/bin:/bin",
                "CONCORD_JDK_PLACES", directory.toString()),
            "concord",
            "--version");
    assertThat(ran.exit()).isEqualTo(4);
    assertThat(ran.err())
        .contains("ConcordKV needs Java 25 or newer")
        .contains("JAVA_HOME: " + old + " is version 17");
  }

  @Test
  void its_folder_of_programs_may_be_reached_by_a_link() throws IOException {
    var link = Files.createSymbolicLink(directory.resolve("programs"), home.resolve("bin"));
    Ran.program(Map.of(), "", List.of(link.resolve("concord").toString(), "--version")).succeeded();
  }

  @Test
  void it_has_no_start_up_cache_and_no_broken_link() throws IOException {
    assertThat(home.resolve("concord.aot")).doesNotExist();
    assertThat(home.resolve("concord-client.aot")).doesNotExist();
    try (var files = Files.walk(home)) {
      for (var page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        LINK.matcher(CODE.matcher(Files.readString(page)).replaceAll(""))
            .results()
            .forEach(link ->
                assertThat(page.resolveSibling(link.group(1)))
                    .as("link in " + home.relativize(page))
                    .exists());
      }
    }
  }
}
