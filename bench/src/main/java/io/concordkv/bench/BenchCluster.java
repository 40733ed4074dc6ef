package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.base.real.RealDirectories;
import io.concordkv.bench.process.LoopThread;
import io.concordkv.bench.process.ScrapedMetrics;
import io.concordkv.proto.etcdserverpb.ClusterGrpc;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.MemberAddRequest;
import io.concordkv.proto.etcdserverpb.MoveLeaderRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.StatusRequest;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import io.concordkv.testkit.ChildProcess;
import io.concordkv.tls.TlsSettings;
import io.concordkv.transport.LoopbackPorts;
import io.grpc.StatusRuntimeException;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// One or three nodes of one binary on the loopback interface, with fresh data. The binary takes
/// etcd's flags.
public final class BenchCluster implements MeasuredCluster {
  public static final int NODES = 3;

  /// The node that [#only] adds.
  private static final int FOURTH = NODES;

  private static final long START_SECONDS = 60;
  private static final Duration START = Duration.ofSeconds(START_SECONDS);
  private static final Duration STOP = Duration.ofSeconds(10);

  public final String name;
  private final int nodes;
  private final ClusterAccess access;
  private final List<String> flags;
  private final Path binary;
  private final Path directory;
  private final List<Integer> clientPorts;
  private final List<Integer> peerPorts;
  private List<Integer> asked;
  private String token = "";
  private Supplier<SslContext> clientTls = ClientChannels::trustAll;
  private final List<ChildProcess> processes = new ArrayList<>();
  private final List<List<String>> commands = new ArrayList<>();

  private BenchCluster(
      String name,
      Path binary,
      Path directory,
      int nodes,
      ClusterAccess access,
      List<String> flags,
      List<Integer> ports) {
    this.name = name;
    this.nodes = nodes;
    this.access = access;
    this.flags = flags;
    this.binary = binary;
    this.directory = directory;
    this.clientPorts = new ArrayList<>(ports.subList(0, NODES + 1));
    this.peerPorts = new ArrayList<>(ports.subList(NODES + 1, 2 * (NODES + 1)));
    this.asked = ports.subList(0, nodes);
  }

  /// Three nodes, the first of which leads.
  public static BenchCluster start(String name, Path binary, Path directory, ClusterAccess access) {
    var cluster = launch(name, binary, directory, NODES, access);
    try {
      cluster.awaitHealthy();
      cluster.lead(0);
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  /// Three nodes of this checkout, with their data in the directory `name` below BENCH_DIR.
  static BenchCluster ofThisBuild(String name) {
    return start("concordkv", root().resolve("bin/etcd"), directory(name), ClusterAccess.OPEN);
  }

  /// This checkout.
  public static Path root() {
    return Path.of(System.getProperty("concord.root", ".")).toAbsolutePath();
  }

  /// The directory `name` below BENCH_DIR.
  public static Path directory(String name) {
    var all = System.getenv().getOrDefault("BENCH_DIR", root() + "/bench/target/clusters");
    return Path.of(all, name);
  }

  /// Starts the processes and does not wait for them.
  public static BenchCluster launch(
      String name, Path binary, Path directory, int nodes, ClusterAccess access) {
    return launch(name, binary, directory, nodes, access, access.flags());
  }

  /// Starts processes with mutual TLS, and does not wait for them.
  static BenchCluster launch(FirstMinute.Target target, int nodes, BenchCertificates certificates) {
    var cluster =
        launch(
            target.name(),
            target.binary(),
            directory("tls-" + target.name()),
            nodes,
            new ClusterAccess(true, false),
            certificates.serverFlags());
    cluster.clientTls = certificates::newClient;
    return cluster;
  }

  /// @param flags replace those of `access`
  public static BenchCluster launch(
      String name,
      Path binary,
      Path directory,
      int nodes,
      ClusterAccess access,
      List<String> flags) {
    var cluster =
        new BenchCluster(name, binary, directory, nodes, access, flags, freePorts(2 * (NODES + 1)));
    try {
      deleteTree(directory);
      Files.createDirectories(directory);
      for (int i = 0; i < nodes; i++) {
        cluster.start(i, nodes, "new");
      }
      return cluster;
    } catch (IOException e) {
      cluster.close();
      throw new UncheckedIOException("cannot start " + binary, e);
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  private void start(int node, int members, String state) {
    var client = url(clientPorts.get(node));
    var peer = url(peerPorts.get(node));
    var peers =
        IntStream.range(0, members)
            .mapToObj(i -> "n" + i + "=" + url(peerPorts.get(i)))
            .collect(Collectors.joining(","));
    var command = new ArrayList<>(flags);
    Stream.of(System.getenv().getOrDefault("FLAGS", "").split(" ", -1))
        .filter(flag -> !flag.isEmpty())
        .forEach(command::add);
    command.addAll(
        0,
        List.of(
            binary.toString(),
            "--name=n" + node,
            "--data-dir=" + directory.resolve("n" + node),
            "--listen-client-urls=" + client,
            "--advertise-client-urls=" + client,
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer,
            "--initial-cluster=" + peers,
            "--initial-cluster-token=bench",
            "--initial-cluster-state=" + state));
    commands.add(command);
    processes.add(spawn(node));
  }

  private ChildProcess spawn(int node) {
    return new ChildProcess(commands.get(node), directory.resolve("n" + node + ".log"));
  }

  /// The flags with which a restored snapshot becomes the data of `node`.
  List<String> identityFlags(int node) {
    return commands.get(node).stream()
        .filter(word -> word.matches("--(name|initial-(?!cluster-state)[a-z-]+)=.*"))
        .toList();
  }

  /// What the binary says of its version.
  static String version(Path binary) {
    try {
      var process =
          new ProcessBuilder(binary.toString(), "--version").redirectErrorStream(true).start();
      var text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      process.waitFor(START_SECONDS, TimeUnit.SECONDS);
      return text.strip();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot run " + binary, e);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public String prefix() {
    return "";
  }

  @Override
  public ClientChannels connect(int clients) {
    var endpoints = asked.stream().map(this::url).map(URI::create).toList();
    return new ClientChannels(endpoints, clients, _ -> clientTls.get(), token);
  }

  @Override
  public List<ScrapedMetrics> metrics() {
    var tls = TlsSettings.DEFAULT.withoutVerification();
    return clientPorts.subList(0, processes.size()).stream()
        .map(port -> ScrapedMetrics.read(URI.create(url(port)), tls))
        .toList();
  }

  @Override
  public Optional<LoopThread> loop(int member) {
    return LoopThread.find(Path.of("/proc/" + processes.get(member).pid()), "n" + member);
  }

  /// From now on, clients are users, if the settings ask for it.
  public void enableUsers() {
    if (access.user()) {
      try (var channels = connect(1)) {
        token = ClusterAccess.enableUsers(channels.get(0));
      }
    }
  }

  /// The value of `--endpoints` for commands.
  public String endpoints() {
    return asked.stream().map(this::url).collect(Collectors.joining(","));
  }

  @Override
  public List<Long> processIds() {
    return processes.stream().map(ChildProcess::pid).toList();
  }

  /// SIGKILL.
  void kill(int node) {
    processes.get(node).kill();
  }

  /// Sends SIGTERM, and waits for the exit.
  void terminate(int node) {
    processes.get(node).terminate(START);
  }

  void restart(int node) {
    processes.set(node, spawn(node));
  }

  /// The clients talk to one node only: 0 leads, 1 and 2 follow, 3 is a learner, added now.
  void only(int node) {
    if (node == FOURTH) {
      addNode(true);
    }
    asked = List.of(clientPorts.get(node));
  }

  /// Adds a node with a vote, and returns when it serves.
  void addVoter() {
    addNode(false);
  }

  private void addNode(boolean learner) {
    int node = processes.size();
    if (node == clientPorts.size()) {
      var ports = LoopbackPorts.free(2);
      clientPorts.add(ports.getFirst());
      peerPorts.add(ports.getLast());
    }
    // A member that has just started does not count as healthy yet.
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_SECONDS);
    while (!isAdded(learner)) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(name + " takes no further member");
      }
      pause(500);
    }
    start(node, node + 1, "existing");
    asked = List.copyOf(clientPorts);
    awaitServing(node, node + 1);
  }

  private boolean isAdded(boolean learner) {
    var request =
        MemberAddRequest.newBuilder()
            .addPeerURLs(url(peerPorts.getLast()))
            .setIsLearner(learner)
            .build();
    try (var channels = connect(1)) {
      var _ =
          ClusterGrpc.newBlockingStub(channels.get(0))
              .withDeadlineAfter(10, TimeUnit.SECONDS)
              .memberAdd(request);
      return true;
    } catch (StatusRuntimeException notYet) {
      return false;
    }
  }

  /// Returns when every node has responded to a linearizable read.
  public void awaitHealthy() {
    awaitServing(0, nodes);
  }

  /// SIGKILL for all nodes, then new processes with the same data.
  public void crash() {
    killAll();
    restartAll();
  }

  void killAll() {
    processes.forEach(ChildProcess::killAtOnce);
    for (int node = 0; node < nodes; node++) {
      kill(node);
    }
  }

  void restartAll() {
    for (int node = 0; node < nodes; node++) {
      restart(node);
    }
  }

  void awaitServing(int from, int to) {
    // gRPC waits a second after a refused connection, so it connects only to an open port.
    IntStream.range(from, to)
        .forEach(node -> processes.get(node).awaitPort(clientPorts.get(node), START));
    try (var channels = connect(1)) {
      IntStream.range(from, to)
          .forEach(node ->
              processes
                  .get(node)
                  .await("a read from " + name, START, () -> serves(channels, node)));
    }
  }

  /// Makes `wanted` the leader. Returns whether another node was the leader.
  public boolean lead(int wanted) {
    boolean moved = false;
    try (var channels = connect(1)) {
      var states = new ArrayList<StatusResponse>();
      for (int node = 0; node < NODES; node++) {
        states.add(maintenance(channels, node).status(StatusRequest.getDefaultInstance()));
      }
      long target = states.get(wanted).getHeader().getMemberId();
      for (int node = 0; node < NODES; node++) {
        var state = states.get(node);
        if (state.getLeader() == state.getHeader().getMemberId() && state.getLeader() != target) {
          var order = MoveLeaderRequest.newBuilder().setTargetID(target).build();
          var _ = maintenance(channels, node).moveLeader(order);
          moved = true;
        }
      }
    }
    return moved;
  }

  private static MaintenanceGrpc.MaintenanceBlockingStub maintenance(
      ClientChannels channels, int node) {
    return MaintenanceGrpc.newBlockingStub(channels.get(node))
        .withDeadlineAfter(10, TimeUnit.SECONDS);
  }

  private static boolean serves(ClientChannels channels, int node) {
    try {
      KVGrpc.newBlockingStub(channels.get(node))
          .withDeadlineAfter(2, TimeUnit.SECONDS)
          .range(
              RangeRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8("up"))
                  .setSerializable(node == FOURTH)
                  .build());
      return true;
    } catch (StatusRuntimeException notYet) {
      return false;
    }
  }

  @Override
  public void close() {
    processes.forEach(process -> process.handle().destroy());
    for (var process : processes) {
      if (!process.endsWithin(STOP)) {
        process.kill();
      }
    }
  }

  public static void pause(long millis) {
    BenchWaits.await(() -> Thread.sleep(millis));
  }

  private String url(int port) {
    return access.scheme() + "://127.0.0.1:" + port;
  }

  /// The ports from FIRST_PORT on, or any free ones if this variable is not set.
  private static List<Integer> freePorts(int count) {
    var first = System.getenv().getOrDefault("FIRST_PORT", "");
    if (!first.isEmpty()) {
      return IntStream.range(0, count).map(i -> Integer.parseInt(first) + i).boxed().toList();
    }
    return LoopbackPorts.free(count);
  }

  public static void deleteTree(Path directory) throws IOException {
    RealDirectories.deleteTree(directory);
  }
}
