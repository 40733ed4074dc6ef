package io.concordkv.bench.shadow;

import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.ClusterAccess;
import io.concordkv.bench.process.ServerCpu;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.testkit.ChildProcess;
import io.concordkv.transport.LoopbackPorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/// A new etcd cluster, a new keyspace, and the commands of `concord shadow` between them.
final class ShadowPair implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofMinutes(10);
  private static final Duration CALL = Duration.ofMinutes(1);

  final ConcordClient etcd;
  final ConcordClient keyspace;
  private final BenchCluster etcdMembers;
  private final BenchCluster concord;
  private final String name;
  private final Path log;
  private final List<ChildProcess> commands = new ArrayList<>();

  ShadowPair(Path etcdProgram, BenchCluster concord, String name) {
    this.concord = concord;
    this.name = name;
    try (var admin = ConcordClient.open(options(concord))) {
      var _ = admin.keyspaces().create(name);
    }
    var directory = BenchCluster.directory("shadow-etcd-" + name);
    log = directory.resolve("commands.log");
    etcdMembers = BenchCluster.start("etcd", etcdProgram, directory, ClusterAccess.OPEN);
    etcd = ConcordClient.open(options(etcdMembers));
    keyspace = ConcordClient.open(options(concord).withKeyspace(name));
  }

  private static ClientOptions options(BenchCluster cluster) {
    return ClientOptions.of(cluster.endpoints().split(",", -1)).withCallTimeout(CALL);
  }

  /// Starts `concord shadow` with these words.
  ChildProcess command(String... words) {
    var arguments = new ArrayList<>(List.of(words));
    arguments.add("--endpoints=" + concord.endpoints());
    arguments.add("--keyspace=" + name);
    return start(arguments, BenchCluster.root() + "/bin/concord", "shadow");
  }

  private ChildProcess start(List<String> lastWords, String... firstWords) {
    var command = Stream.concat(Stream.of(firstWords), lastWords.stream()).toList();
    commands.add(new ChildProcess(command, log));
    return commands.getLast();
  }

  /// Starts a replicator that copies etcd, and returns when the keyspace has `revision`.
  ChildProcess follow(long revision) {
    var follower = command("start", "--etcd=" + etcdMembers.endpoints());
    await(
        follower,
        () -> {
          var status = keyspace.internal().shadow().status();
          return status.getReport().getPhase() == ShadowReport.Phase.FOLLOWING
              && status.getRevision() >= revision;
        });
    return follower;
  }

  /// Starts reverse replication, and does not wait for it.
  ChildProcess reverse() {
    return command("reverse", "--yes", "--etcd=" + etcdMembers.endpoints());
  }

  /// Runs `concord shadow rollback` to its end.
  void rollBack() {
    finish(command("rollback", "--yes"));
  }

  /// Restores a snapshot of the keyspace into a new etcd with one member, and rolls back to it.
  void returnThroughSnapshot(Path etcdProgram) {
    var snapshot = log.resolveSibling("back.db").toString();
    var ports = LoopbackPorts.free(2);
    var url = "http://127.0.0.1:" + ports.getFirst();
    var peer = "http://127.0.0.1:" + ports.getLast();
    var identity =
        List.of(
            "--data-dir=" + log.resolveSibling("back"),
            "--initial-advertise-peer-urls=" + peer,
            "--initial-cluster=default=" + peer);
    var source =
        List.of("--endpoints=" + concord.endpoints().split(",", -1)[0], "--keyspace=" + name);
    finish(start(source, BenchCluster.root() + "/bin/concord", "snapshot", "save", snapshot));
    var utility = etcdProgram.resolveSibling("etcdutl");
    finish(
        start(
            identity,
            Files.exists(utility) ? utility.toString() : "etcdctl",
            "snapshot",
            "restore",
            snapshot));
    var follower = command("reverse", "--yes", "--etcd=" + url);
    var _ =
        start(
            identity,
            etcdProgram.toString(),
            "--listen-peer-urls=" + peer,
            "--listen-client-urls=" + url,
            "--advertise-client-urls=" + url);
    await(follower, () -> keyspace.internal().shadow().status().getOwner() != 0);
    rollBack();
  }

  private void finish(ChildProcess command) {
    if (command.awaitExit(PATIENCE) != 0) {
      throw new IllegalStateException("a command has failed: see " + log);
    }
  }

  /// Waits for an effect of `command`.
  void await(ChildProcess command, BooleanSupplier effect) {
    long startNanos = System.nanoTime();
    for (boolean runs = true; !effect.getAsBoolean(); runs = command.alive()) {
      if (!runs || System.nanoTime() - startNanos > PATIENCE.toNanos()) {
        throw new IllegalStateException("`concord shadow` has failed: see " + log);
      }
      BenchCluster.pause(50);
    }
  }

  /// Returns the report, unless it has a difference.
  ShadowReport requireEqual() {
    var report = keyspace.internal().shadow().status().getReport();
    if (report.getDifferences() > 0) {
      throw new IllegalStateException("the stores differ: " + report.getDifferenceNotesList());
    }
    return report;
  }

  long etcdCpuMicros() {
    return ServerCpu.micros(etcdMembers.processIds());
  }

  @Override
  public void close() {
    commands.forEach(command -> command.terminate(PATIENCE));
    etcd.close();
    keyspace.close();
    etcdMembers.close();
  }
}
