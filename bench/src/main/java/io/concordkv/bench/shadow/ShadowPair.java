package io.concordkv.bench.shadow;

import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.BenchWaits;
import io.concordkv.bench.ClusterAccess;
import io.concordkv.bench.process.ServerCpu;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.v1.ShadowReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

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
  private final List<Process> commands = new ArrayList<>();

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
  Process command(String... words) {
    var command = new ArrayList<>(List.of(BenchCluster.root() + "/bin/concord", "shadow"));
    command.addAll(List.of(words));
    command.add("--endpoints=" + concord.endpoints());
    command.add("--keyspace=" + name);
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    try {
      commands.add(builder.redirectOutput(Redirect.appendTo(log.toFile())).start());
      return commands.getLast();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Starts a follower of etcd, and returns when the keyspace has `revision`.
  Process follow(long revision) {
    var follower = command("start", "--etcd=" + etcdMembers.endpoints());
    await(
        follower,
        () -> {
          var status = keyspace.shadow().status();
          return status.getReport().getPhase() == ShadowReport.Phase.FOLLOWING
              && status.getRevision() >= revision;
        });
    return follower;
  }

  /// Starts the way back, and does not wait for it.
  Process reverse() {
    return command("reverse", "--yes", "--etcd=" + etcdMembers.endpoints());
  }

  /// Waits for an effect of `command`.
  void await(Process command, BooleanSupplier effect) {
    long startNanos = System.nanoTime();
    for (boolean runs = true; !effect.getAsBoolean(); runs = command.isAlive()) {
      if (!runs || System.nanoTime() - startNanos > PATIENCE.toNanos()) {
        throw new IllegalStateException("`concord shadow` has failed: see " + log);
      }
      BenchCluster.pause(50);
    }
  }

  /// Returns the report, unless it has a difference.
  ShadowReport requireEqual() {
    var report = keyspace.shadow().status().getReport();
    if (report.getDifferences() > 0) {
      throw new IllegalStateException("the stores differ: " + report.getDifferenceNotesList());
    }
    return report;
  }

  long etcdCpuMicros() {
    return ServerCpu.micros(etcdMembers.processIds());
  }

  static void stop(Process command) {
    command.destroy();
    BenchWaits.await(command::waitFor);
  }

  @Override
  public void close() {
    commands.forEach(ShadowPair::stop);
    etcd.close();
    keyspace.close();
    etcdMembers.close();
  }
}
