package io.concordkv.cli.lifetime;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.node.shard.ShardStateMachine;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Notes the objects and resources of this process, and later waits until no others are left. A
/// slow machine only makes it wait longer. A failure names the holders of the remaining objects.
final class LeakCheck {
  /// Each look collects the garbage, which stops the servers. So each pause is longer by this time.
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /// A running member creates these on demand and keeps them, or their number follows its data.
  private static final Pattern KEPT_BY_MEMBERS =
      Pattern.compile(
          "\\.(transport|txn)\\.|\\.storage\\.(?!.*(Engine|View)$)|StoredFile$|Files\\$|LedShard$|\\$Poll$");

  /// Members connect to each other's client ports on demand.
  private static final Pattern CONNECTIONS =
      Pattern.compile("Connection(Pings)?$|FrameBatches$|ArrivingRequest$|ManagedChannelImpl$");

  /// The pools that the JDK and libraries keep for the whole process.
  private static final Pattern SHARED_THREADS =
      Pattern.compile(
          "ForkJoinPool|VirtualThread-|Cleaner-|grpc-|Keep-Alive-|.*-Poller|process reaper");

  private static final Pattern NAMING_LABEL =
      Pattern.compile("[{,](keyspace|shard|target|To|From|Remote)=\"[^\"]*\"");

  private final Predicate<String> ignoredClass;
  private final Supplier<Stream<String>> resources;
  private final Map<String, Integer> objectsBefore = LiveObjects.count();
  private final List<String> resourcesBefore;

  private LeakCheck(Predicate<String> ignoredClass, Supplier<Stream<String>> resources) {
    this.ignoredClass = ignoredClass;
    this.resources = resources;
    resourcesBefore = resources.get().toList();
  }

  /// As [#within(TestCluster)], for a case in which members pass no calls to each other.
  static LeakCheck withConnections(TestCluster cluster) {
    return within(cluster, _ -> false);
  }

  /// For objects within a cluster that goes on running. It also checks files and metrics.
  static LeakCheck within(TestCluster cluster) {
    return within(cluster, CONNECTIONS.asPredicate());
  }

  private static LeakCheck within(TestCluster cluster, Predicate<String> ignored) {
    return new LeakCheck(
        ignored.or(KEPT_BY_MEMBERS.asPredicate()),
        () ->
            IntStream.range(0, cluster.size())
                .boxed()
                .flatMap(member -> resources(cluster, member)));
  }

  /// For whole servers and stores with their data below `directory`. It also checks threads and
  /// open files.
  static LeakCheck ofProcess(Path directory) {
    return new LeakCheck(
        name -> name.endsWith(".PortBlocks"), () -> Stream.concat(threads(), openFiles(directory)));
  }

  void awaitRelease() {
    await(resources, (name, added) -> added > 0 && !ignoredClass.test(name));
  }

  /// Waits until at most `count` more replicas are reachable than at the start.
  void awaitReplicas(int count) {
    awaitAtMost(count, ShardStateMachine.class);
  }

  void awaitAtMost(int count, Class<?> type) {
    await(Stream::empty, (name, added) -> added > count && name.equals(type.getName()));
  }

  private void await(Supplier<Stream<String>> checked, BiPredicate<String, Integer> isLeak) {
    long deadline = System.nanoTime() + TestCluster.READY.toNanos();
    for (int look = 1; ; look++) {
      LockSupport.parkNanos(look * PAUSE.toNanos());
      var left = new TreeSet<>(checked.get().toList());
      resourcesBefore.forEach(left::remove);
      var objects = LiveObjects.count();
      objects.replaceAll((name, count) -> count - objectsBefore.getOrDefault(name, 0));
      objects.entrySet().removeIf(each -> !isLeak.test(each.getKey(), each.getValue()));
      if (left.isEmpty() && objects.isEmpty()) {
        return;
      } else if (System.nanoTime() - deadline > 0) {
        throw new AssertionError(report(left, objects));
      }
    }
  }

  private static String report(Set<String> resources, Map<String, Integer> objects) {
    var lines = new ArrayList<>(resources);
    lines.add("additional objects: " + objects);
    lines.add("holders, also of instances that are still in use:");
    HeapDump.take()
        .holders(objects.keySet())
        .forEach((path, count) -> lines.add(count + " of " + path));
    return "not released:\n" + String.join("\n", lines);
  }

  private static Stream<String> resources(TestCluster cluster, int member) {
    var data = cluster.dataDirectory(member);
    return Stream.of(
            Stream.of("shards", "indexes")
                .flatMap(name -> list(data.resolve(name)))
                .map(file -> "the file " + file),
            openFiles(data).filter(file -> file.endsWith("(deleted)")),
            labels(cluster.url(member)))
        .flatMap(each -> each);
  }

  static Stream<Path> list(Path directory) {
    return Stream.ofNullable(directory.toFile().listFiles()).flatMap(Stream::of).map(File::toPath);
  }

  /// Empty on other systems than Linux.
  private static Stream<String> openFiles(Path directory) {
    return list(Path.of("/proc/self/fd"))
        .flatMap(LeakCheck::target)
        .filter(file -> file.startsWith(directory))
        .map(file -> "the open file " + file);
  }

  private static Stream<Path> target(Path descriptor) {
    try {
      return Stream.of(Files.readSymbolicLink(descriptor));
    } catch (IOException closed) {
      return Stream.empty();
    }
  }

  private static Stream<String> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !SHARED_THREADS.matcher(thread.getName()).lookingAt())
        .map(thread -> "the thread " + thread.getName() + " #" + thread.threadId());
  }

  private static InputStream get(String url) throws IOException {
    var connection = URI.create(url).toURL().openConnection();
    connection.setRequestProperty("Connection", "close");
    return connection.getInputStream();
  }

  /// The keyspaces, members and other objects that the metrics of a member name.
  static Stream<String> labels(String url) {
    try (var page = get(url + "/metrics")) {
      return NAMING_LABEL
          .matcher(new String(page.readAllBytes(), StandardCharsets.UTF_8))
          .results()
          .map(label -> "metrics with " + label.group().substring(1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
