package io.concordkv.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.cli.programs.StartedServer;
import io.concordkv.cli.text.WordSplitter;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// A cluster on loopback ports, whose servers run in the process of the test or are processes.
///
/// [#of], [#in] and [#single] describe a cluster, the methods that begin with `with` change the
/// description, and [#found] starts it. With `@RegisterExtension`, it runs for all tests of a
/// class.
///
/// In a flag, `{data}` and `{address}` stand for the data directory and the client address of each
/// server. Of two equal flags, the later one counts.
public class TestCluster implements AutoCloseable, BeforeAllCallback, AfterAllCallback {
  public static final Duration READY = Duration.ofSeconds(60);

  /// The password of `root` after [#withUsers].
  public static final String PASSWORD = "secret";

  /// Long, because the machine may be busy.
  private static final Duration DIAL = Duration.ofSeconds(5);

  /// The variables of the commands that [#run] runs.
  public final Map<String, String> environment = new HashMap<>();

  private final Path directory;

  /// First all ports for clients, then all for peers.
  private final List<Integer> ports;

  private final List<String> flags;
  private final Map<Integer, StartedServer> servers = new TreeMap<>();
  private final List<ConcordClient> clients = new ArrayList<>();

  /// The servers that start in the process of the test.
  private final BitSet inProcess = new BitSet();

  /// The cluster settings of each server.
  private final Map<Integer, List<String>> settings = new HashMap<>();

  private List<String> names;
  private boolean single;
  private boolean processes;
  private boolean users;
  private String scheme = "http://";
  private int heapMegabytes = ServerUnderTest.HEAP_MEGABYTES;
  private Path launcher = ServerUnderTest.LAUNCHER;
  private @Nullable ClusterCertificates certificates;
  private @Nullable ConcordClient shared;

  /// @param ports two for each server: first all for clients, then all for peers
  protected TestCluster(Path directory, List<Integer> ports, String... flags) {
    this.directory = directory;
    this.ports = ports;
    this.flags = new ArrayList<>(List.of(flags));
    names = IntStream.range(0, ports.size() / 2).mapToObj(TestCluster::name).toList();
  }

  /// Describes a cluster whose data and logs are below `target`, and stay there after the test.
  public static TestCluster of(String name, int size, String... flags) {
    return in(fresh(name), size, flags);
  }

  /// Describes a cluster with a folder in `directory` for each server.
  public static TestCluster in(Path directory, int size, String... flags) {
    return new TestCluster(directory, LoopbackPorts.free(2 * size), flags);
  }

  /// Describes one server that gets neither a name nor a list of members.
  public static TestCluster single(Path dataDirectory, String... flags) {
    return single(dataDirectory, LoopbackPorts.free(2), flags);
  }

  /// @param ports for clients and for peers
  public static TestCluster single(Path dataDirectory, List<Integer> ports, String... flags) {
    return new TestCluster(dataDirectory, ports, flags).asSingle();
  }

  /// Starts all servers as processes, and waits until they are ready.
  public static TestCluster start(String name, int size, String... flags) {
    return start(name, size, size, flags);
  }

  /// Starts the first `founders` of `size` servers as processes; the others can join later.
  public static TestCluster start(String name, int founders, int size, String... flags) {
    return of(name, size, flags).withProcesses().found(founders);
  }

  /// As [#start(String, int, String...)], in the process of the test. A server that the test kills
  /// or freezes needs [#separate] first.
  public static TestCluster inProcess(String name, int size, String... flags) {
    return of(name, size, flags).found();
  }

  /// Uses the directory of the cluster as the data directory, as [#single] does.
  protected final TestCluster asSingle() {
    single = true;
    return this;
  }

  /// Replaces the names `n1`, `n2` and so on.
  public final TestCluster withNames(String... others) {
    names = List.of(others);
    return this;
  }

  public final TestCluster withProcesses() {
    processes = true;
    return this;
  }

  /// Starts processes with this heap.
  public final TestCluster withHeap(int megabytes) {
    heapMegabytes = megabytes;
    return withProcesses();
  }

  /// Starts the founders with the launcher of another release. Restarted ones have this release.
  public final TestCluster withLauncher(Path other) {
    launcher = other;
    return withProcesses();
  }

  /// Gives all URLs the scheme `https`, for a test with certificates of its own.
  public final TestCluster withHttps() {
    scheme = "https://";
    return this;
  }

  /// Demands certificates of clients and of peers. Clients and commands of this class have one.
  public final TestCluster withTls() {
    certificates = new ClusterCertificates(directory);
    flags.addAll(0, certificates.serverFlags());
    return withHttps();
  }

  /// Lets [#found] add `root` and enable authentication. Clients and commands log in as `root`.
  public final TestCluster withUsers() {
    users = true;
    return this;
  }

  /// Starts all servers, and waits until they are ready.
  public final TestCluster found() {
    return found(size());
  }

  /// Starts the first servers, and waits until they are ready. The others can join as processes.
  public final TestCluster found(int founders) {
    for (var i = 0; i < founders; i++) {
      inProcess.set(i, !processes);
      settings.put(i, single ? List.of() : List.of(initialCluster(founders)));
      restart(i);
    }
    launcher = ServerUnderTest.LAUNCHER;
    servers.values().forEach(server -> server.awaitReady(READY));
    if (users) {
      ok("user add root:" + PASSWORD);
      ok("auth enable");
    }
    return this;
  }

  /// Starts one server in the process of the test, and does not wait for it.
  public final InProcessServer startInProcess(int index, String... clusterSettings) {
    settings(index, clusterSettings);
    inProcess.set(index);
    restart(index);
    return (InProcessServer) member(index);
  }

  /// Returns the flag `--initial-cluster` with all servers.
  public String all() {
    return initialCluster(size());
  }

  private String initialCluster(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> names.get(i) + "=" + peerUrl(i))
        .collect(Collectors.joining(",", "--initial-cluster=", ""));
  }

  /// Returns the index of the server that [#launch] starts.
  int next() {
    return servers.size();
  }

  /// Starts the next server as a process.
  public void launch(List<String> clusterSettings) {
    settings.put(next(), clusterSettings);
    restart(next());
  }

  /// Returns an empty directory below `target`.
  public static Path fresh(String name) {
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

  /// Returns all flags of a server.
  protected final List<String> arguments(int index, List<String> clusterSettings) {
    var arguments = new ArrayList<String>();
    if (!single) {
      arguments.add("--name=" + names.get(index));
    }
    arguments.add("--data-dir=" + dataDirectory(index));
    arguments.add("--listen-client-urls=" + url(index));
    arguments.add("--listen-peer-urls=" + peerUrl(index));
    arguments.addAll(clusterSettings);
    for (var flag : flags) {
      arguments.add(
          flag.replace("{data}", dataDirectory(index).toString())
              .replace("{address}", address(index)));
    }
    return arguments;
  }

  /// Returns the name that a server has without [#withNames].
  public static String name(int index) {
    return "n" + (index + 1);
  }

  public Path dataDirectory(int index) {
    return single ? directory : directory.resolve(index < size() ? names.get(index) : name(index));
  }

  public int size() {
    return ports.size() / 2;
  }

  public int clientPort(int index) {
    return ports.get(index);
  }

  public int peerPort(int index) {
    return ports.get(size() + index);
  }

  /// Returns the host and the port for clients.
  public String address(int index) {
    return "127.0.0.1:" + clientPort(index);
  }

  public String url(int index) {
    return scheme + address(index);
  }

  public String peerUrl(int index) {
    return scheme + "127.0.0.1:" + peerPort(index);
  }

  public Endpoint endpoint(int index) {
    return Endpoint.parse(target(index));
  }

  /// Returns all endpoints, separated by commas.
  public String endpoints() {
    return IntStream.range(0, size()).mapToObj(this::target).collect(Collectors.joining(","));
  }

  private String target(int index) {
    return scheme.equals("http://") ? address(index) : url(index);
  }

  public ClusterCertificates certificates() {
    return Objects.requireNonNull(certificates, "the cluster has no TLS: call withTls first");
  }

  /// Returns the options of a patient client of one server.
  public ClientOptions options(int index) {
    return admitted(
        ClientOptions.of(List.of(endpoint(index))).withDialTimeout(READY).withCallTimeout(READY));
  }

  private ClientOptions admitted(ClientOptions options) {
    var secure = certificates == null ? options : options.withTls(certificates.clientSettings());
    return users ? secure.withUser("root", PASSWORD) : secure;
  }

  /// Returns the shared client of all servers, which ends with the cluster.
  public synchronized ConcordClient client() {
    if (shared == null) {
      shared = client(READY);
      clients.add(shared);
    }
    return shared;
  }

  /// Returns a new client of all servers, which the caller closes.
  public ConcordClient client(Duration callTimeout) {
    var all = IntStream.range(0, size()).mapToObj(this::endpoint).toList();
    return ConcordClient.open(
        admitted(ClientOptions.of(all).withDialTimeout(DIAL).withCallTimeout(callTimeout)));
  }

  /// Returns a new client, which ends with the cluster.
  public synchronized ConcordClient client(ClientOptions options) {
    clients.add(ConcordClient.open(options));
    return clients.getLast();
  }

  /// Runs a command at the first server. `line` is split into words; each of `more` is one word.
  public Ran run(String line, Object... more) {
    return runAt(0, line, more);
  }

  /// As [#run], at any server. The caller's `--user` and `--endpoints` replace the usual ones.
  public Ran runAt(int index, String line, Object... more) {
    var words = new ArrayList<>(List.of("--command-timeout=60s", "--dial-timeout=60s"));
    words.addAll(certificates == null ? List.of() : certificates.clientFlags());
    words.addAll(WordSplitter.of(line));
    Stream.of(more).map(Object::toString).forEach(words::add);
    if (words.stream().noneMatch(word -> word.startsWith("--endpoints="))) {
      words.addFirst("--endpoints=" + target(index));
    }
    if (users && words.stream().noneMatch(word -> word.startsWith("--user="))) {
      words.addFirst("--user=root:" + PASSWORD);
    }
    return LocalCommand.run(environment, "", words);
  }

  /// Returns the output of a command that must succeed, without blanks at its ends.
  public String ok(String line, Object... more) {
    return run(line, more).succeeded().strip();
  }

  /// Returns the error of a command that must fail.
  public String refused(String line, Object... more) {
    var ran = run(line, more);
    assertThat(ran.exit()).as(ran.toString()).isPositive();
    return ran.err();
  }

  public StartedServer member(int index) {
    return Objects.requireNonNull(servers.get(index), "the server has not started");
  }

  /// Returns a server that is a process.
  public ServerUnderTest server(int index) {
    if (member(index) instanceof ServerUnderTest process) {
      return process;
    }
    throw new IllegalStateException(names.get(index) + " is no process: call separate first");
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

  /// Starts a server with its latest settings, and does not wait for it.
  public final void restart(int index) {
    var arguments = arguments(index, settings.getOrDefault(index, List.of()));
    if (inProcess.get(index)) {
      servers.put(index, new InProcessServer(arguments));
    } else {
      arguments.addFirst("server");
      var log = directory.resolve(names.get(index) + ".log");
      servers.put(index, ServerUnderTest.start(launcher, heapMegabytes, log, arguments));
    }
  }

  /// As [#restart], for a process, with the launcher of any release.
  public final void restartWith(int index, Path other) {
    launcher = other;
    restart(index);
    launcher = ServerUnderTest.LAUNCHER;
  }

  /// Sets the cluster settings for further starts of the server.
  public void settings(int index, String... clusterSettings) {
    settings.put(index, List.of(clusterSettings));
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
  public void beforeAll(ExtensionContext context) {
    found();
  }

  @Override
  public void afterAll(ExtensionContext context) {
    close();
  }

  /// Closes the clients, and stops each server, even if another one reports a failure.
  @Override
  public synchronized void close() {
    clients.forEach(ConcordClient::close);
    clients.clear();
    shared = null;
    assertAll(servers.values().stream().map(server -> server::stop));
  }
}
