package io.concordkv.cli.process;

import io.concordkv.base.real.RealDirectories;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.process.ServerCommand.Start;
import io.concordkv.cli.training.TrainingCertificates;
import io.concordkv.member.process.RunningServer;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A short run of a cluster in one process, with clients in others. The JVM records the loaded
/// classes and the hot methods; the build creates the start-up cache of servers from this record.
public final class TrainingRun {
  private static final int MEMBERS = 3;

  /// So small that the restart reads most keys from tables and the rest from the log.
  private static final int SNAPSHOT_ENTRIES = 2_000;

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

  /// Runs clusters with and without TLS under load, and restarts them with their data. The compiler
  /// omits the paths that no profile has, so both kinds need a load.
  private static void rehearse(Path directory) throws IOException, InterruptedException {
    var _ = DirectoryProblem.of(directory);
    var plain = members(directory, "http", _ -> List.of());
    var secureDirectory = directory.resolve("secure");
    var certificates = TrainingCertificates.write(secureDirectory);
    var secure = members(secureDirectory, "https", certificates::serverFlags);
    var all = Stream.concat(plain.stream(), secure.stream()).toList();
    serve(all, () -> client("train-load", all, secureDirectory, ""));
    var record = System.getenv().getOrDefault("CONCORD_TRAIN_COMMANDS_OPTS", "");
    serve(all, () -> client("train-commands", all, secureDirectory, record));
    CompilerPriority.lower();
  }

  private static String endpoints(List<Start> members) {
    return members.stream().map(TrainingRun::endpoint).collect(Collectors.joining(","));
  }

  private static String endpoint(Start member) {
    return member.options().advertiseClient().getFirst();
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

  /// @param more gives the further flags of a member
  private static List<Start> members(
      Path directory, String scheme, IntFunction<List<String>> more) {
    var urls =
        LoopbackPorts.free(2 * MEMBERS).stream()
            .map(port -> scheme + "://127.0.0.1:" + port)
            .toList();
    var cluster =
        IntStream.range(0, MEMBERS)
            .mapToObj(i -> "n" + i + "=" + urls.get(MEMBERS + i))
            .collect(Collectors.joining(","));
    var members = new ArrayList<Start>();
    for (int i = 0; i < MEMBERS; i++) {
      var flags = new ArrayList<>(more.apply(i));
      Collections.addAll(
          flags,
          "--name=n" + i,
          "--data-dir=" + directory.resolve("n" + i),
          "--snapshot-count=" + SNAPSHOT_ENTRIES,
          "--listen-client-urls=" + urls.get(i),
          "--advertise-client-urls=" + urls.get(i),
          "--listen-peer-urls=" + urls.get(MEMBERS + i),
          "--initial-advertise-peer-urls=" + urls.get(MEMBERS + i),
          "--initial-cluster=" + cluster);
      members.add(ServerCommand.server().read(flags, unsetVariables()));
    }
    return members;
  }

  /// The environment without the settings of servers.
  private static Map<String, String> unsetVariables() {
    return System.getenv().entrySet().stream()
        .filter(variable -> !variable.getKey().startsWith("CONCORD_"))
        .filter(variable -> !variable.getKey().startsWith("ETCD_"))
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  /// Runs clients in another process, because the cache of servers has no classes of clients.
  ///
  /// @param javaOptions instead of the options that record this process
  private static void client(
      String command, List<Start> members, Path certificates, String javaOptions)
      throws IOException, InterruptedException {
    var launcher = System.getProperty("concord.launcher", "");
    var builder =
        new ProcessBuilder(launcher, command, endpoints(members), certificates.toString())
            .inheritIO();
    builder.environment().put("CONCORD_JAVA_OPTS", javaOptions);
    var clients = builder.start();
    if (!clients.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
      clients.destroyForcibly();
      System.err.println("incomplete training: the clients did not finish in time");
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
