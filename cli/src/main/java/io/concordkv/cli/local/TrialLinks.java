package io.concordkv.cli.local;

import io.concordkv.base.real.RealDirectories;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The slow links of a trial: a process with a [SiteRelay], and its files in the folder `links`.
final class TrialLinks {
  private static final Duration POLL = Duration.ofMillis(50);

  private final Path directory;
  private final Path folder;

  /// A port of the relay.
  ///
  /// @param target the port of a node in `site`
  /// @param member the id of that node, or 0 for all callers with an unknown id
  record Route(int port, int target, String site, long member) {
    String line() {
      return port + " " + target + " " + site + " " + member;
    }

    static Route parse(String line) {
      var words = line.split(" ", -1);
      return new Route(
          Integer.parseInt(words[0]),
          Integer.parseInt(words[1]),
          words[2],
          Long.parseLong(words[3]));
    }
  }

  TrialLinks(Path directory) {
    this.directory = directory;
    folder = directory.resolve("links");
  }

  /// Empty if the trial has no datacenters.
  List<Route> routes() {
    return read("routes").stream().map(Route::parse).toList();
  }

  void define(List<Route> routes) {
    write("routes", routes.stream().map(Route::line).toList());
  }

  /// Finds `count` free ports above those of `nodes`.
  static List<Integer> freePorts(List<LocalNode> nodes, int count) {
    var taken = nodes.stream().flatMap(node -> Stream.of(node.port(), node.peerPort())).toList();
    return IntStream.rangeClosed(nodes.getFirst().peerPort(), 65_535)
        .filter(
            port -> !taken.contains(port) && FreePorts.free(InetAddress.getLoopbackAddress(), port))
        .limit(count)
        .boxed()
        .toList();
  }

  private Optional<LocalNode> relay() {
    return read("process").stream()
        .map(LocalNode::parse)
        .filter(node -> node.process().isPresent())
        .findFirst();
  }

  /// Starts the relay unless it runs, with all links intact.
  void start(long roundTripMillis) {
    if (routes().isEmpty()) {
      return;
    }
    write("cut", List.of());
    if (relay().isPresent()) {
      return;
    }
    try {
      var process =
          new ProcessBuilder(
                  System.getProperty("concord.launcher", "bin/concord"),
                  "cluster",
                  "relay",
                  "--dir=" + directory,
                  "--round-trip=" + roundTripMillis)
              .redirectErrorStream(true)
              .redirectOutput(folder.resolve("log").toFile())
              .start();
      write(
          "process",
          List.of(
              LocalNode.planned("relay", LocalNode.LOOPBACK, 0, 0)
                  .running(process.toHandle())
                  .line()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Whether an earlier start defined a primary and a standby, but ended before replication began.
  boolean isPairing() {
    return !read("pairing").isEmpty();
  }

  void setPairing(boolean pairing) {
    write("pairing", pairing ? List.of("west") : List.of());
  }

  /// Is the relay, until the process is stopped or the trial deleted.
  void serve(long roundTripMillis) {
    var routes = routes();
    var sites = new HashMap<Long, String>();
    routes.forEach(route -> sites.put(route.member, route.site));
    try (var relay = new SiteRelay(Duration.ofMillis(roundTripMillis))) {
      for (var route : routes) {
        var unknown =
            routes.stream()
                .filter(each -> each.member == 0 && !each.site.equals(route.site))
                .map(Route::site)
                .findFirst()
                .orElse("");
        relay.forward(
            route.port,
            route.target,
            route.site,
            id -> id == 0 ? unknown : sites.getOrDefault(id, unknown));
      }
      while (Files.exists(folder)) {
        relay.cut(read("cut"));
        Thread.sleep(POLL);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Cuts the links of exactly these datacenters.
  void cut(List<String> typed) {
    var known = routes().stream().map(Route::site).distinct().toList();
    var sites = typed.stream().map(site -> site.toLowerCase(Locale.ROOT)).toList();
    if (relay().isEmpty()) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "no cluster with datacenters runs in " + directory + ": start one with --datacenters=3");
    } else if (!known.containsAll(sites)) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS, "the datacenters of this trial are " + String.join(", ", known));
    }
    write("cut", sites);
    System.out.println(
        sites.isEmpty() ? "All links work." : "Cut off: " + String.join(", ", sites));
  }

  void stop() {
    relay()
        .ifPresent(node -> {
          node.process().ifPresent(ProcessHandle::destroy);
          LocalCluster.awaitEnd(node);
        });
  }

  void delete() throws IOException {
    if (!routes().isEmpty()) {
      RealDirectories.deleteTree(folder);
    }
  }

  private List<String> read(String name) {
    try {
      return Files.readAllLines(folder.resolve(name));
    } catch (NoSuchFileException absent) {
      return List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void write(String name, List<String> lines) {
    try {
      Files.write(Files.createDirectories(folder).resolve(name), lines);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
