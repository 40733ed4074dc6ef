package io.concordkv.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.cli.programs.InstalledProgram;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.text.WordSplitter;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/// The two clusters of docs/operate/production.md, set up by the blocks of that page.
public final class ProductionClusters implements AutoCloseable {
  public static final Path PAGE =
      Path.of(System.getProperty("concord.root", "../.."), "docs/operate/production.md");
  private static final Pattern BLOCK = Pattern.compile("(?s)```(?:sh|yaml)\n(.*?)```");
  private static final Pattern ADDRESS = Pattern.compile("10\\.0\\.([12])\\.([123])(?::(\\d+))?");

  final Map<String, String> environment = new HashMap<>(Map.of("CONCORD_COMMAND_TIMEOUT", "30s"));

  /// A start with `join` blocks until the member has a cluster.
  private final ExecutorService threads = Executors.newCachedThreadPool();

  private final Map<String, CompletableFuture<InProcessServer>> servers = new HashMap<>();
  private final List<Integer> ports = LoopbackPorts.free(18);
  private final Path directory;
  private final List<String> steps;

  public ProductionClusters(Path directory) throws IOException {
    var _ = InstalledProgram.assume("openssl", "openssl");
    // During its initialization, SLF4J gives other threads substitutes that a server cannot use.
    var _ = LoggerFactory.getILoggerFactory();
    this.directory = directory;
    steps = BLOCK.matcher(Files.readString(PAGE)).results().map(each -> each.group(1)).toList();
    assertThat(steps).hasSize(7);
  }

  /// Follows the steps 1 to 4.
  public void setUpPrimary() throws IOException {
    shell(steps.get(0));
    bootstrap(steps.get(1), "e");
    steps.get(3).lines().forEach(this::follow);
  }

  /// Follows "Adding a standby" up to the restart of the primary.
  void preparePrimary() throws IOException {
    var definitions = steps.get(0).substring(0, steps.get(0).indexOf("\nopenssl") + 1);
    int commands = steps.get(4).indexOf("concord ");
    shell(definitions + steps.get(4).substring(0, commands));
    steps.get(4).substring(commands).lines().forEach(this::follow);
    for (var name : List.of("e3", "e2", "e1")) {
      follow("concord member can-stop " + name);
      stop(name);
      Files.writeString(configuration(name), local(steps.get(5)), StandardOpenOption.APPEND);
      start(name);
      var _ = await(name);
    }
  }

  /// Follows "Adding a standby".
  public void setUpStandby() throws IOException {
    preparePrimary();
    bootstrap(exchanged(steps.get(1) + steps.get(5)) + "standby-of: east\n", "w");
    steps.get(6).lines().forEach(this::follow);
  }

  private void shell(String commands) {
    var script = "cd \"$1\"\n" + local(commands);
    Ran.program(Map.of(), "", List.of("sh", "-ec", script, "sh", directory.toString())).succeeded();
  }

  /// Starts the three members of a cluster, with the settings of its first one as their model.
  private void bootstrap(String model, String letter) throws IOException {
    int shared = model.indexOf("# The cluster");
    for (int i = 1; i <= 3; i++) {
      var name = letter + i;
      var own =
          model
              .substring(0, shared)
              .replace(letter + "1", name)
              .replace(".1:", "." + i + ":")
              .replace("zone=a", "zone=" + "abc".charAt(i - 1))
              .replace("/var/lib/concordkv/data", data(name).toString());
      Files.writeString(configuration(name), local(own + model.substring(shared)));
      start(name);
    }
    var file = configuration(letter + "1").toString();
    run(steps.get(2).strip().replace("/etc/concordkv/server.yaml", file)).succeeded();
  }

  Path configuration(String name) {
    return directory.resolve(name + ".yaml");
  }

  Path data(String name) {
    return directory.resolve(name);
  }

  void start(String name) {
    var flags = List.of("--config-file=" + configuration(name));
    servers.put(name, CompletableFuture.supplyAsync(() -> new InProcessServer(flags), threads));
  }

  /// Waits until the member is ready.
  InProcessServer await(String name) {
    var server = assertThat(servers.get(name)).succeedsWithin(TestCluster.READY).actual();
    server.awaitReady(TestCluster.READY);
    return server;
  }

  public void stop(String name) {
    await(name).stop();
    var _ = servers.remove(name);
  }

  /// Stops all these members, and then starts them without their data.
  void loseDisks(String... names) throws IOException {
    for (var name : names) {
      stop(name);
      TestCluster.delete(data(name));
    }
    List.of(names).forEach(this::start);
  }

  @Override
  public void close() {
    threads.shutdownNow();
    threads.close();
    assertAll(
        servers.values().stream()
            .filter(each -> !each.isCompletedExceptionally())
            .map(each -> each.join()::stop));
  }

  /// Exchanges the names and addresses of both clusters.
  private static String exchanged(String settings) {
    var others = Map.of("east", "west", "west", "east", "10.0.1.", "10.0.2.", "10.0.2.", "10.0.1.");
    return Pattern.compile("east|west|10\\.0\\.[12]\\.|\\be(?=[1-5]\\b)")
        .matcher(settings)
        .replaceAll(found -> others.getOrDefault(found.group(), "w"));
  }

  /// Replaces the addresses and paths of the page by those of this test.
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
        .replace("$PWD", directory.toString());
  }

  /// Repeats a command until it succeeds, since the members may still start or copy.
  public void follow(String line) {
    if (line.startsWith("export ")) {
      WordSplitter.of(local(line)).stream()
          .skip(1)
          .map(word -> word.split("=", 2))
          .forEach(pair -> environment.put(pair[0], pair[1]));
    } else {
      var _ = Eventually.until(() -> run(line), ran -> ran.exit() == 0);
    }
  }

  public Ran run(String line) {
    var words = WordSplitter.of(local(line));
    return Runbook.execute(
        environment, (TestCluster.PASSWORD + "\n").repeat(2), words.subList(1, words.size()));
  }
}
