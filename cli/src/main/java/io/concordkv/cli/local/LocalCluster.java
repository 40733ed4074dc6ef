package io.concordkv.cli.local;

import com.google.protobuf.ByteString;
import io.concordkv.base.real.RealDirectories;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.text.ShellWord;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.client.KvClient;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Nodes in separate processes on this machine, with data, logs and the list of processes in one
/// directory. The ports stay the same once there is data, because the id of a member depends on its
/// peer URL.
public final class LocalCluster {
  private static final Duration START = Duration.ofSeconds(60);
  private static final Duration STOP = Duration.ofSeconds(15);
  private static final String KEY = "hello";

  private final ClusterPlan plan;
  private final Function<LocalNode, List<String>> moreFlags;
  private final Path directory;
  private final Path list;
  private final TrialLinks links;

  /// @param moreFlags flags of a node beside those of the plan
  LocalCluster(ClusterPlan plan, Function<LocalNode, List<String>> moreFlags) {
    this.moreFlags = moreFlags;
    this.plan = plan;
    this.directory = plan.directory();
    this.list = directory.resolve("nodes");
    links = new TrialLinks(directory);
  }

  void start() {
    var begun = System.nanoTime();
    plan.notes().forEach(note -> System.out.println("note: " + note));
    List<LocalNode> nodes;
    if (Files.exists(list)) {
      nodes = known();
      plan.check(nodes);
      plan.checkDatacenters(sites().datacenters());
    } else {
      nodes = plan.nodes();
      if (plan.datacenters() > 1) {
        plan.checkDatacenters();
        links.define(StretchedTrial.plan(nodes, plan.datacenters()).routes());
      }
    }
    links.start(plan.roundTripMillis());
    if (nodes.stream().allMatch(node -> node.process().isPresent())) {
      System.out.println("The cluster is already running.");
    } else {
      nodes = launch(nodes, node -> !sites().isWitness(node) || node.pid() != 0);
      awaitServing(sites().withData(nodes), begun);
      nodes = completeSites(nodes);
    }
    tryOut(sites().withData(nodes));
    System.out.printf("Ready after %.1f s.%n%n", (System.nanoTime() - begun) / 1e9);
    sites().explain(nodes);
    explain(sites().withData(nodes));
  }

  private StretchedTrial sites() {
    return new StretchedTrial(links.routes());
  }

  /// Starts the witness, which can only join a running cluster, and waits for all labels.
  private List<LocalNode> completeSites(List<LocalNode> nodes) {
    var sites = sites();
    try (var client = client(sites.withData(nodes))) {
      if (sites.isWitness(nodes.getLast())) {
        await("the cluster did not accept the witness", () -> sites.admit(nodes.getLast(), client));
      }
      var all = launch(nodes);
      await("a node has not published its datacenter", () -> sites.isLabelled(client));
      return all;
    }
  }

  void await(String problem, BooleanSupplier reached) {
    long begun = System.nanoTime();
    while (!reached.getAsBoolean()) {
      if (System.nanoTime() - begun > START.toNanos()) {
        throw new CommandFailure(ExitCode.ERROR, problem + "; see the logs in " + directory);
      }
      pause();
    }
  }

  boolean exists() {
    return Files.exists(list);
  }

  List<LocalNode> known() {
    try {
      return Files.readAllLines(list).stream().map(LocalNode::parse).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Starts the nodes that do not run, and returns all with their processes.
  List<LocalNode> launch(List<LocalNode> nodes) {
    return launch(nodes, _ -> true);
  }

  private List<LocalNode> launch(List<LocalNode> nodes, Predicate<LocalNode> due) {
    var launched = new ArrayList<LocalNode>();
    for (var node : nodes) {
      if (node.process().isPresent() || !due.test(node)) {
        launched.add(node);
        continue;
      }
      for (int port : List.of(node.port(), node.peerPort())) {
        if (!FreePorts.free(plan.listenAddress(), port)) {
          throw new CommandFailure(
              ExitCode.ERROR,
              "port %d of %s is taken by another program: stop that program, or choose other ports for a new cluster (SERVER_CLIENT_PORT_BASE, SERVER_PEER_PORT_BASE)"
                  .formatted(port, node.name()));
        }
      }
      launched.add(launch(node, nodes));
    }
    try {
      Files.write(list, launched.stream().map(LocalNode::line).toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return launched;
  }

  private LocalNode launch(LocalNode node, List<LocalNode> all) {
    var launcher = System.getProperty("concord.launcher", "bin/concord");
    var log = log(node).toFile();
    try {
      Files.createDirectories(directory);
      var command =
          new ArrayList<>(
              List.of(
                  launcher,
                  "server",
                  "--name=" + node.name(),
                  "--data-dir=" + directory.resolve(node.name()),
                  "--listen-client-urls=" + node.listenUrl(),
                  "--listen-peer-urls=" + node.peerUrl()));
      command.addAll(sites().flags(node, all, plan.roundTripMillis()));
      if (System.getenv("CONCORD_AUTO_FINALIZE_UPGRADES") == null) {
        command.add("--auto-finalize-upgrades=false");
      }
      command.addAll(plan.serverFlags(node));
      command.addAll(moreFlags.apply(node));
      var process =
          new ProcessBuilder(command)
              .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log))
              .redirectError(ProcessBuilder.Redirect.appendTo(log))
              .start();
      System.out.println(
          node.name() + ": " + node.clientUrl() + ", pid " + process.pid() + ", log " + log);
      return node.running(process.toHandle());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path log(LocalNode node) {
    return directory.resolve(node.name() + ".log");
  }

  void awaitServing(List<LocalNode> nodes, long begun) {
    try (var client = client(nodes)) {
      for (var node : nodes) {
        while (!serves(client, node)) {
          if (node.process().isEmpty()) {
            throw new CommandFailure(
                ExitCode.ERROR, node.name() + " stopped:\n" + tail(node) + "\nSee " + log(node));
          }
          if (System.nanoTime() - begun > START.toNanos()) {
            throw new CommandFailure(
                ExitCode.ERROR,
                node.name()
                    + " does not serve after "
                    + START.toSeconds()
                    + " s; see "
                    + log(node));
          }
          pause();
        }
      }
    }
  }

  private static boolean serves(ConcordClient client, LocalNode node) {
    try {
      return client.maintenance().status(Endpoint.parse(node.clientUrl())).getLeader() != 0;
    } catch (ClientException failure) {
      return needsLogin(failure);
    }
  }

  private static void pause() {
    try {
      Thread.sleep(50);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailure(ExitCode.INTERRUPTED, "interrupted");
    }
  }

  private String tail(LocalNode node) {
    try {
      var lines = Files.readAllLines(log(node));
      return String.join("\n", lines.subList(Math.max(0, lines.size() - 5), lines.size()));
    } catch (IOException e) {
      return "(no log)";
    }
  }

  /// Reads a key through each node. It writes only to a cluster that has never had a key.
  private void tryOut(List<LocalNode> nodes) {
    var revisions = nodes.stream().map(node -> call(node, LocalCluster::revision)).toList();
    if (revisions.contains(OptionalLong.empty())) {
      System.out.println("Every node responds. The cluster needs a login, so no key was checked.");
    } else if (revisions.getLast().orElseThrow() > 1) {
      System.out.println("Read a key through every node.");
    } else {
      writeAndRead(nodes);
      System.out.println("Wrote and read a key through every node.");
    }
  }

  /// Returns the revision of a linearizable read, or nothing if that needs a login.
  private static OptionalLong revision(KvClient kv) {
    try {
      var read = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(KEY)).build();
      return OptionalLong.of(kv.range(read).getHeader().getRevision());
    } catch (ClientException failure) {
      if (needsLogin(failure)) {
        return OptionalLong.empty();
      }
      throw failure;
    }
  }

  /// Whether the user has enabled authentication since the first start.
  static boolean needsLogin(ClientException failure) {
    return failure instanceof ClientException.Rejected rejected
        && rejected.errorName().equals("USER_EMPTY");
  }

  /// Writes through each node and reads the value through the next one.
  private void writeAndRead(List<LocalNode> nodes) {
    for (var i = 0; i < nodes.size(); i++) {
      var written = "by " + nodes.get(i).name();
      var _ = call(nodes.get(i), kv -> kv.put(KEY, written));
      var found = call(nodes.get((i + 1) % nodes.size()), kv -> kv.get(KEY));
      var read = found.map(pair -> pair.getValue().toStringUtf8()).orElse("");
      if (!read.equals(written)) {
        throw new CommandFailure(
            ExitCode.ERROR, "wrote \"" + written + "\" and read \"" + read + "\"");
      }
    }
  }

  private <T> T call(LocalNode node, Function<KvClient, T> call) {
    try (var client = client(List.of(node), START, START)) {
      return call.apply(client.kv());
    } catch (ClientException e) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "%s (pid %d): %s. See %s. If the node hangs, stop and start the cluster"
              .formatted(node.name(), node.pid(), e.getMessage(), log(node)));
    }
  }

  /// Returns a client with short timeouts, for calls that the caller repeats.
  static ConcordClient client(List<LocalNode> nodes) {
    return client(nodes, Duration.ofSeconds(1), Duration.ofSeconds(5));
  }

  private static ConcordClient client(
      List<LocalNode> nodes, Duration dialTimeout, Duration callTimeout) {
    return ConcordClient.open(
        ClientOptions.of(nodes.stream().map(node -> Endpoint.parse(node.clientUrl())).toList())
            .withDialTimeout(dialTimeout)
            .withCallTimeout(callTimeout));
  }

  private void explain(List<LocalNode> nodes) {
    var endpoints = nodes.stream().map(LocalNode::address).collect(Collectors.joining(","));
    var here = Path.of("bin", "concord");
    var launcher = Path.of(System.getProperty("concord.launcher", here.toString()));
    var concord =
        ShellWord.of((launcher.equals(here.toAbsolutePath()) ? here : launcher).toString());
    System.out.printf("Web console: %s/console/%n%n", nodes.getFirst().clientUrl());
    System.out.println(
        """
        Now try:
          export CONCORD_ENDPOINTS=%1$s
          %2$s put greeting hello
          %2$s get greeting
          %2$s status -w table
          %2$s shell
          etcdctl --endpoints=%1$s get greeting
          %3$s\
        """
            .formatted(
                endpoints,
                concord,
                launcher.equals(here.toAbsolutePath())
                        && Files.exists(Path.of("Makefile"))
                        && plan.directoryFlag().isEmpty()
                    ? "make stop-cluster"
                    : concord + " cluster stop" + plan.directoryFlag()));
  }

  void stop() {
    if (!Files.exists(list)) {
      links.stop();
      System.out.println(
          "No cluster was started here. If its directory is not "
              + directory
              + ", name it with --dir.");
      return;
    }
    var running = known().stream().filter(node -> node.process().isPresent()).toList();
    running.forEach(node -> node.process().ifPresent(ProcessHandle::destroy));
    running.forEach(LocalCluster::awaitEnd);
    links.stop();
    System.out.println(
        running.isEmpty()
            ? "No node was running."
            : "Stopped " + running.size() + (running.size() == 1 ? " node." : " nodes."));
  }

  static void awaitEnd(LocalNode node) {
    var begun = System.nanoTime();
    while (node.process().isPresent()) {
      if (System.nanoTime() - begun > STOP.toNanos()) {
        System.out.println(node.name() + " did not stop in time and was killed");
        node.process().ifPresent(ProcessHandle::destroyForcibly);
        return;
      }
      pause();
    }
  }

  /// Stops the nodes and deletes their data and logs. Other files in the directory stay.
  void delete() {
    stop();
    if (!Files.exists(list)) {
      return;
    }
    try {
      for (var node : known()) {
        var data = directory.resolve(node.name());
        var log = data.resolve("wal");
        if (Files.isSymbolicLink(log)) {
          var target = log.toRealPath();
          RealDirectories.deleteTree(target);
          deleteIfEmpty(target.resolveSibling(""));
        }
        RealDirectories.deleteTree(data);
        Files.deleteIfExists(log(node));
      }
      Files.delete(list);
      links.delete();
      System.out.println("Deleted the data of the cluster in " + directory + ".");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot delete all data of the cluster", e);
    }
  }

  private static void deleteIfEmpty(Path folder) throws IOException {
    boolean empty;
    try (var entries = Files.list(folder)) {
      empty = entries.findAny().isEmpty();
    }
    if (empty) {
      Files.delete(folder);
    }
  }
}
