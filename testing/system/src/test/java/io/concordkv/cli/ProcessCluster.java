package io.concordkv.cli;

import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.cli.programs.StartedServer;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.etcdserverpb.MemberAddResponse;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// A cluster on loopback ports, whose servers are processes or run in the process of the test. Data
/// and the logs of processes are below `target`, and stay there after a failed test.
public final class ProcessCluster implements AutoCloseable {
  public static final Duration READY = Duration.ofSeconds(60);

  /// Long, because the machine may be busy.
  private static final Duration DIAL = Duration.ofSeconds(5);

  private static final Pattern SETTINGS = Pattern.compile("ETCD_INITIAL_CLUSTER=\"(.*)\"");

  private final Path directory;
  private final List<Integer> clientPorts = new ArrayList<>();
  private final List<Integer> peerPorts = new ArrayList<>();
  private final List<String> flags;
  private final List<StartedServer> servers = new ArrayList<>();

  /// The servers that start in the process of the test.
  private final BitSet inProcess = new BitSet();

  /// The cluster settings of each server.
  private final List<List<String>> settings = new ArrayList<>();

  private int heapMegabytes = ServerUnderTest.HEAP_MEGABYTES;
  private Path launcher = ServerUnderTest.LAUNCHER;

  private ProcessCluster(String name, int size, List<String> flags) {
    this.directory = fresh(name);
    this.flags = flags;
    var ports = LoopbackPorts.free(size * 2);
    clientPorts.addAll(ports.subList(0, size));
    peerPorts.addAll(ports.subList(size, size * 2));
  }

  /// Starts all servers and waits until they are ready. In a flag, `{data}` stands for the data
  /// directory of each server.
  public static ProcessCluster start(String name, int size, String... flags) {
    return start(name, size, size, flags);
  }

  /// Starts the first `founders` of `size` servers; the others can join later.
  public static ProcessCluster start(String name, int founders, int size, String... flags) {
    return new ProcessCluster(name, size, List.of(flags)).found(founders);
  }

  /// As [#start(String, int, String...)], in the process of the test. A server that the test kills
  /// or freezes needs [#separate] first.
  public static ProcessCluster inProcess(String name, int size, String... flags) {
    return inProcess(name, size, size, flags);
  }

  /// Starts the first `founders` in the process of the test; the others can join as processes.
  public static ProcessCluster inProcess(String name, int founders, int size, String... flags) {
    var cluster = new ProcessCluster(name, size, List.of(flags));
    cluster.inProcess.set(0, founders);
    return cluster.found(founders);
  }

  /// As [#start(String, int, String...)], with another heap for each server.
  public static ProcessCluster startWithHeap(
      String name, int size, int megabytes, String... flags) {
    var cluster = new ProcessCluster(name, size, List.of(flags));
    cluster.heapMegabytes = megabytes;
    return cluster.found(size);
  }

  /// Starts servers with the launcher of another release. Restarted ones have this release.
  static ProcessCluster startWith(Path launcher, String name, int size) {
    var cluster = new ProcessCluster(name, size, List.of());
    cluster.launcher = launcher;
    cluster.found(size);
    cluster.launcher = ServerUnderTest.LAUNCHER;
    return cluster;
  }

  private ProcessCluster found(int founders) {
    var members =
        IntStream.range(0, founders)
            .mapToObj(i -> name(i) + "=" + peerUrl(i))
            .collect(Collectors.joining(","));
    for (var i = 0; i < founders; i++) {
      launch(List.of("--initial-cluster=" + members));
    }
    servers.forEach(server -> server.awaitReady(READY));
    return this;
  }

  /// Adds the next server to the cluster as soon as that is allowed, and starts it.
  public int join(ConcordClient client, boolean learner) {
    int index = servers.size();
    launch(joining(index, add(client, index, learner)));
    return index;
  }

  /// Adds the server to the member list as soon as the cluster is healthy enough.
  public MemberAddResponse add(ConcordClient client, int index, boolean learner) {
    var added = new ArrayList<MemberAddResponse>();
    Eventually.holds(
        "a member can be added",
        Duration.ofSeconds(60),
        () -> {
          try {
            added.add(client.cluster().add(List.of(peerUrl(index)), learner));
            return true;
          } catch (ClientException.Rejected notYet) {
            return false;
          }
        });
    return added.getFirst();
  }

  /// Replaces `member` by the next server with the command line tool, as soon as the cluster is
  /// healthy enough. Starts the server with the settings that the command printed.
  public int replace(long member) {
    int index = servers.size();
    var printed = new ArrayList<String>();
    Eventually.holds(
        "a member can be replaced",
        Duration.ofSeconds(60),
        () -> {
          var ran =
              LocalCommand.run(
                  "member",
                  "replace",
                  Long.toHexString(member),
                  name(index),
                  "--peer-urls=" + peerUrl(index),
                  "--endpoints=" + endpoints());
          printed.add(ran.out());
          return ran.exit() == 0;
        });
    var cluster = SETTINGS.matcher(printed.getLast());
    if (!cluster.find()) {
      throw new AssertionError(printed);
    }
    launch(List.of("--initial-cluster=" + cluster.group(1), "--initial-cluster-state=existing"));
    return index;
  }

  private static List<String> joining(int index, MemberAddResponse added) {
    var members =
        added.getMembersList().stream()
            .map(member ->
                (member.getName().isEmpty() ? name(index) : member.getName())
                    + "="
                    + member.getPeerURLs(0))
            .collect(Collectors.joining(","));
    return List.of("--initial-cluster=" + members, "--initial-cluster-state=existing");
  }

  public String peerUrl(int index) {
    return "http://127.0.0.1:" + peerPorts.get(index);
  }

  /// Returns the flag `--initial-cluster` with all servers.
  public String all() {
    return IntStream.range(0, size())
        .mapToObj(i -> name(i) + "=" + peerUrl(i))
        .collect(Collectors.joining(",", "--initial-cluster=", ""));
  }

  /// Starts the next server.
  public void launch(List<String> clusterSettings) {
    settings.add(clusterSettings);
    servers.add(launch(servers.size()));
  }

  private static Path fresh(String name) {
    try {
      var directory = Path.of("target", "clusters", name).toAbsolutePath();
      delete(directory);
      return Files.createDirectories(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static void delete(Path directory) throws IOException {
    if (Files.exists(directory)) {
      try (Stream<Path> files = Files.walk(directory)) {
        for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }

  private StartedServer launch(int index) {
    var arguments = new ArrayList<String>();

    arguments.add("--name=" + name(index));
    arguments.add("--data-dir=" + dataDirectory(index));
    arguments.add("--listen-client-urls=http://127.0.0.1:" + clientPorts.get(index));
    arguments.add("--listen-peer-urls=http://127.0.0.1:" + peerPorts.get(index));
    arguments.addAll(settings.get(index));
    flags.forEach(flag -> arguments.add(flag.replace("{data}", dataDirectory(index).toString())));
    if (inProcess.get(index)) {
      return new InProcessServer(arguments);
    }
    arguments.addFirst("server");
    return ServerUnderTest.start(
        launcher, heapMegabytes, directory.resolve(name(index) + ".log"), arguments);
  }

  public static String name(int index) {
    return "n" + (index + 1);
  }

  public Path dataDirectory(int index) {
    return directory.resolve(name(index));
  }

  public int size() {
    return clientPorts.size();
  }

  public Endpoint endpoint(int index) {
    return Endpoint.parse("127.0.0.1:" + clientPorts.get(index));
  }

  public int clientPort(int index) {
    return clientPorts.get(index);
  }

  int peerPort(int index) {
    return peerPorts.get(index);
  }

  /// Returns all endpoints, separated by commas.
  String endpoints() {
    return clientPorts.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
  }

  public ConcordClient client(Duration callTimeout) {
    var all = clientPorts.stream().map(port -> Endpoint.parse("127.0.0.1:" + port)).toList();
    return ConcordClient.open(new ClientOptions(all, DIAL, callTimeout));
  }

  public StartedServer member(int index) {
    return servers.get(index);
  }

  /// Returns a server that is a process.
  public ServerUnderTest server(int index) {
    if (servers.get(index) instanceof ServerUnderTest process) {
      return process;
    }
    throw new IllegalStateException(name(index) + " is no process: call separate first");
  }

  /// Restarts a server as a process, unless it is one, and waits until it is ready.
  public void separate(int index) {
    if (inProcess.get(index)) {
      member(index).stop();
      restartAsProcess(index);
      member(index).awaitReady(READY);
    }
  }

  public void restartAsProcess(int index) {
    inProcess.clear(index);
    restart(index);
  }

  /// Kills a server like a power failure: without messages and without a flush.
  public void kill(int index) {
    server(index).kill();
  }

  public void restart(int index) {
    servers.set(index, launch(index));
  }

  /// Sets the cluster settings for further starts of the server.
  public void settings(int index, String... clusterSettings) {
    settings.set(index, List.of(clusterSettings));
  }

  /// Returns the server that reports itself as the leader.
  public OptionalInt leader(ConcordClient client) {
    for (var i = 0; i < servers.size(); i++) {
      try {
        var status = client.maintenance().status(endpoint(i));
        if (status.getLeader() != 0 && status.getLeader() == status.getHeader().getMemberId()) {
          return OptionalInt.of(i);
        }
      } catch (ClientException unanswered) {
        // The server is down, or the next attempt queries it again.
      }
    }
    return OptionalInt.empty();
  }

  @Override
  public void close() {
    StartedServer.stopAll(servers);
  }
}
