package io.concordkv.cli.local;

import io.concordkv.base.real.RealDirectories;
import io.concordkv.cli.demo.SampleData;
import io.concordkv.cli.demo.SampleLoad;
import io.concordkv.cli.envfile.LocalSetting;
import io.concordkv.cli.envfile.LocalSettings;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ClientException;
import io.concordkv.client.Endpoint;
import io.concordkv.member.config.CommandWords;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The command `concord demo`: three members with sample data and load, in a temporary directory.
///
/// It restarts members that have ended. When a signal ends the command, it stops the members and
/// deletes the directory.
final class DemoCluster {
  /// Long enough to see the failure in the console.
  private static final Duration OUTAGE = Duration.ofSeconds(20);

  private static final Duration CHECK = Duration.ofMillis(500);
  private static final List<String> FLAGS =
      List.of(
          LocalSetting.SERVER_CLIENT_PORT_BASE.flag(), LocalSetting.SERVER_PEER_PORT_BASE.flag());

  static final String USAGE =
      """
      Usage: concord demo [--client-port-base=PORT] [--peer-port-base=PORT]

      Runs three nodes on this machine with sample data and a light load, to show the web console.
      Ctrl-C stops them and deletes their data. Without flags, they use the ports 2379, 22379 and 32379,
      or free ones near them.
      """;

  private final Path directory;
  private final ClusterPlan plan;
  private final LocalCluster cluster;

  /// Guarded by `this`, so that no member starts after the stop.
  private boolean stopped;

  private DemoCluster(Path directory, Map<String, String> flags) {
    this.directory = directory;
    var all = new HashMap<>(flags);
    all.put(LocalSetting.SERVER_DATA_BASE_PATH.flag(), directory.toString());
    plan = new ClusterPlan(LocalSettings.of(all, Map.of(), Optional.empty()));
    cluster = new LocalCluster(plan, this::serverFlags);
  }

  /// Runs until a signal ends the process.
  static void run(CommandWords words) {
    if (!words.operands().isEmpty() || !FLAGS.containsAll(words.flags().keySet())) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "concord demo takes only the flags --client-port-base and --peer-port-base");
    }
    try {
      var demo = new DemoCluster(Files.createTempDirectory("concord-demo-"), words.flags());
      Runtime.getRuntime().addShutdownHook(new Thread(demo::stop, "stop"));
      demo.supervise(demo.start());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a temporary directory: " + e.getMessage(), e);
    } catch (ClientException e) {
      throw new CommandFailure(ExitCode.ERROR, "cannot write the sample data: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailure(ExitCode.INTERRUPTED, "interrupted");
    }
  }

  private List<String> serverFlags(LocalNode node) {
    var zone = Character.toString('a' + Integer.parseInt(node.name().substring(1)) - 1);
    return List.of(
        "--node-labels=zone=" + zone,
        "--quota-backend-bytes=" + (256 << 20),
        "--auto-compaction-retention=1h",
        "--audit-log-dir=" + directory.resolve(node.name() + "-audit"),
        "--audit-log-file-bytes=" + (4 << 20),
        "--audit-log-total-bytes=" + (32 << 20));
  }

  private List<LocalNode> start() {
    long begun = System.nanoTime();
    var nodes = launch(plan.nodes());
    cluster.awaitServing(nodes, begun);
    var members = nodes.stream().map(node -> Endpoint.parse(node.clientUrl())).toList();
    System.out.println("Writing the sample data of a web shop.");
    SampleData.write(members);
    SampleLoad.start(members);
    System.out.printf(
        """
        Ready after %.1f s.

        Web console: %s/console/

        To watch a recovery, kill a member in another terminal. It starts again after %d s.
          kill -9 %d    # %s
        To see the loss of the quorum, also kill a second one.
          kill -9 %d    # %s

        Ctrl-C stops the demo and deletes its data.
        """,
        (System.nanoTime() - begun) / 1e9,
        nodes.getFirst().clientUrl(),
        OUTAGE.toSeconds(),
        nodes.get(2).pid(),
        nodes.get(2).name(),
        nodes.get(1).pid(),
        nodes.get(1).name());
    return nodes;
  }

  private void supervise(List<LocalNode> first) throws InterruptedException {
    var nodes = first;
    while (true) {
      Thread.sleep(CHECK);
      if (reportEnded(nodes)) {
        Thread.sleep(OUTAGE);
        nodes = launch(nodes);
      }
    }
  }

  private synchronized boolean reportEnded(List<LocalNode> nodes) {
    var ended =
        nodes.stream().filter(node -> node.process().isEmpty()).map(LocalNode::name).toList();
    if (stopped || ended.isEmpty()) {
      return false;
    }
    System.out.printf(
        "Stopped members: %s. They start again in %d s.%n",
        String.join(", ", ended), OUTAGE.toSeconds());
    return true;
  }

  private synchronized List<LocalNode> launch(List<LocalNode> nodes) {
    return stopped ? nodes : cluster.launch(nodes);
  }

  /// The data is deleted, so the members need no orderly stop.
  private synchronized void stop() {
    stopped = true;
    ProcessHandle.current()
        .children()
        .map(member -> {
          member.destroyForcibly();
          return member.onExit();
        })
        .toList()
        .forEach(CompletableFuture::join);
    try {
      RealDirectories.deleteTree(directory);
      System.out.println("Stopped the demo and deleted its data.");
    } catch (IOException e) {
      System.err.println("Error: cannot delete " + directory + ": " + e);
    }
  }
}
