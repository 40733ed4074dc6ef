package io.concordkv.cli.process;

import io.concordkv.base.env.RealDirectories;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.process.ServerCommand.Start;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A short run of a cluster in one process, with clients in others. The JVM records the loaded
/// classes and the hot methods; the build creates the start-up cache of servers from this record.
public final class TrainingRun {
  private static final int MEMBERS = 3;

  /// So small that the restart reads most keys from tables and the rest from the log.
  private static final int SNAPSHOT_ENTRIES = 10_000;

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private TrainingRun() {}

  public static int run() {
    Path directory = null;
    try {
      directory = Files.createTempDirectory("concord-training");
      rehearse(directory);
      return ExitCode.OK.number();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ExitCode.INTERRUPTED.number();
    } finally {
      delete(directory);
    }
  }

  /// Runs three members under a realistic load, stops them, and restarts them with their data.
  private static void rehearse(Path directory) throws IOException, InterruptedException {
    var _ = DirectoryProblem.of(directory);
    var members = members(directory);
    var endpoints =
        members.stream()
            .map(
                start -> start.options().advertiseClient().getFirst().substring("http://".length()))
            .toList();
    serve(members, () -> client("train-load", endpoints, ""));
    var record = System.getenv().getOrDefault("CONCORD_TRAIN_COMMANDS_OPTS", "");
    serve(members, () -> client("train-commands", endpoints, record));
    CompilerPriority.lower();
  }

  /// Starts all members, runs the work when they are ready, and stops them.
  private static void serve(List<Start> members, Work work)
      throws IOException, InterruptedException {
    var servers = new ArrayList<RunningServer>();
    var ready = new CountDownLatch(members.size());
    try {
      for (var start : members) {
        servers.add(ServerProcess.start(start.options(), start.notes(), ready::countDown));
      }
      if (ready.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
        work.run();
      }
    } finally {
      servers.forEach(RunningServer::close);
    }
  }

  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  private static List<Start> members(Path directory) throws IOException {
    var ports = LoopbackPorts.free(2 * MEMBERS);
    var cluster =
        IntStream.range(0, MEMBERS)
            .mapToObj(i -> "n" + i + "=" + url(ports.get(MEMBERS + i)))
            .collect(Collectors.joining(","));
    return IntStream.range(0, MEMBERS)
        .mapToObj(i ->
            ServerCommand.server()
                .read(
                    List.of(
                        "--name=n" + i,
                        "--data-dir=" + directory.resolve("n" + i),
                        "--snapshot-count=" + SNAPSHOT_ENTRIES,
                        "--listen-client-urls=" + url(ports.get(i)),
                        "--advertise-client-urls=" + url(ports.get(i)),
                        "--listen-peer-urls=" + url(ports.get(MEMBERS + i)),
                        "--initial-advertise-peer-urls=" + url(ports.get(MEMBERS + i)),
                        "--initial-cluster=" + cluster),
                    unsetVariables()))
        .toList();
  }

  /// The environment without the settings of servers.
  private static Map<String, String> unsetVariables() {
    return System.getenv().entrySet().stream()
        .filter(variable -> !variable.getKey().startsWith("CONCORD_"))
        .filter(variable -> !variable.getKey().startsWith("ETCD_"))
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private static String url(int port) {
    return "http://127.0.0.1:" + port;
  }

  /// Runs clients in another process, because the cache of servers has no classes of clients.
  ///
  /// @param javaOptions instead of the options that record this process
  private static void client(String command, List<String> endpoints, String javaOptions)
      throws IOException, InterruptedException {
    var launcher = System.getProperty("concord.launcher", "");
    var builder = new ProcessBuilder(launcher, command, String.join(",", endpoints)).inheritIO();
    builder.environment().put("CONCORD_JAVA_OPTS", javaOptions);
    var clients = builder.start();
    if (!clients.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
      clients.destroyForcibly();
    }
  }

  private static void delete(@Nullable Path directory) {
    if (directory == null) {
      return;
    }
    try {
      RealDirectories.deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
