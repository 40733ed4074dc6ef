package io.concordkv.server;

import io.concordkv.base.env.Scheduler;
import io.concordkv.base.real.RealEnv;
import io.concordkv.edge.audit.AuditLog;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.metrics.MeasuredEnv;
import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.server.grpc.LeakedBuffers;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.SilentTransport;
import io.concordkv.transport.Transport;
import io.concordkv.transport.memory.MemoryNetwork;
import io.concordkv.txn.StepResult;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A node and its server, in this process.
public final class LiveServer implements AutoCloseable {
  private static final int PATIENCE_SECONDS = 30;
  private static final String NAME = "golden";
  private static final String PEER_URL = "http://127.0.0.1:27091";
  private static final String OTHER_PEER_URL = "http://127.0.0.1:27092";
  private static final String THIRD_PEER_URL = "http://127.0.0.1:27093";

  private final IoLoop loop;
  private final RealEnv env;
  private final Node node;
  private final ConcordServer server;
  private boolean closed;

  private LiveServer(RealEnv env, Node node, ConcordServer server, IoLoop loop) {
    this.loop = loop;
    this.env = env;
    this.node = node;
    this.server = server;
  }

  /// Starts both and waits until the node is ready.
  public static LiveServer open(
      Path directory, NodeConfig config, UnaryOperator<ServerConfig.Builder> change) {
    return open(directory, config, change, null);
  }

  /// @param audit the caller closes it
  static LiveServer open(
      Path directory,
      NodeConfig config,
      UnaryOperator<ServerConfig.Builder> change,
      @Nullable AuditLog audit) {
    var members = Map.of(NAME, List.of(PEER_URL));
    return start(directory, config, change, audit, NAME, members, (_, _) -> new SilentTransport())
        .ready();
  }

  /// Starts a cluster of two members, and waits until they are ready.
  static List<LiveServer> pair(Path directory, NodeConfig config) {
    var network = new MemoryNetwork();
    var members = Map.of("a", List.of(PEER_URL), "b", List.of(OTHER_PEER_URL));
    return all(directory, config, members, network::open);
  }

  /// Starts a cluster of three members, and waits until they are ready.
  ///
  /// @param lost whether a frame to a member is lost
  static List<LiveServer> three(Path directory, BiPredicate<Long, Frame> lost) {
    var network = new MemoryNetwork();
    var members =
        Map.of("a", List.of(PEER_URL), "b", List.of(OTHER_PEER_URL), "c", List.of(THIRD_PEER_URL));
    return all(
        directory,
        NodeConfig.DEFAULT,
        members,
        (id, loop) -> new LossyTransport(network.open(id, loop), lost));
  }

  private record LossyTransport(Transport inner, BiPredicate<Long, Frame> lost)
      implements Transport {
    @Override
    public void send(long to, Frame frame) {
      if (!lost.test(to, frame)) {
        inner.send(to, frame);
      }
    }

    @Override
    public void onFrame(Receiver receiver) {
      inner.onFrame(receiver);
    }

    @Override
    public boolean connected(long node) {
      return inner.connected(node);
    }

    @Override
    public void close() {
      inner.close();
    }
  }

  private static List<LiveServer> all(
      Path directory,
      NodeConfig config,
      Map<String, List<String>> members,
      BiFunction<Long, Scheduler, Transport> transport) {
    var started =
        members.keySet().stream()
            .sorted()
            .map(name ->
                start(
                    directory.resolve(name), config, same -> same, null, name, members, transport))
            .toList();
    return started.stream().map(LiveServer::ready).toList();
  }

  private LiveServer ready() {
    var ready = new CountDownLatch(1);
    node.defaultShard().whenReady(ready::countDown);
    await(ready);
    return this;
  }

  /// Waits for the writes of a new cluster itself: its ids and its finalization.
  public void awaitFounding() {
    var founded = new CountDownLatch(1);
    env.loop().post(() -> checkFounding(founded));
    await(founded);
  }

  private void checkFounding(CountDownLatch founded) {
    if (node.defaultShard().stateMachine().tables().histories().ids().isKnown()
        && node.upgrade().isFinalized(ClusterFeature.NEWEST)) {
      founded.countDown();
    } else {
      env.loop().after(Duration.ofMillis(10), () -> checkFounding(founded));
    }
  }

  /// Starts both. The second member of the cluster never runs, so no write succeeds.
  static LiveServer withoutQuorum(Path directory, UnaryOperator<ServerConfig.Builder> change) {
    var members = Map.of(NAME, List.of(PEER_URL), "absent", List.of(OTHER_PEER_URL));
    return start(
        directory,
        NodeConfig.DEFAULT,
        change,
        null,
        NAME,
        members,
        (_, _) -> new SilentTransport());
  }

  private static LiveServer start(
      Path directory,
      NodeConfig config,
      UnaryOperator<ServerConfig.Builder> change,
      @Nullable AuditLog audit,
      String name,
      Map<String, List<String>> members,
      BiFunction<Long, Scheduler, Transport> transport) {
    var bootstrap =
        Bootstrap.founder(
            name, "golden-token", new TreeMap<>(members), List.of("http://127.0.0.1:27090"));
    var opened = new CompletableFuture<Node>();
    LeakedBuffers.watch();
    // Some connections share the thread of the node, and others have one of their own.
    var loop = IoLoop.open(2, opened::completeExceptionally);
    var env = RealEnv.on(loop, directory, "node", opened::completeExceptionally);
    var listen = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var edge =
        change.apply(ServerConfig.builder().listen(List.of(ListenAddress.plain(listen)))).build();
    var measured = new MeasuredEnv(env, edge.httpRules().metrics());
    env.loop()
        .post(() ->
            opened.complete(
                Node.open(
                    measured, config, bootstrap, (id, _, _) -> transport.apply(id, env.loop()))));
    try {
      var node = opened.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
      return new LiveServer(env, node, ConcordServer.open(node, edge, loop, audit), loop);
    } catch (ExecutionException | TimeoutException e) {
      throw new IllegalStateException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /// Applies a step of a transaction in the default keyspace, as its coordinator would ask for.
  StepResult apply(Command.TransactionStep step) {
    var result = new CompletableFuture<StepResult>();
    env.loop()
        .post(() -> {
          var refusal =
              node.defaultShard().steps().propose(step, Principal.NOBODY, result::complete);
          if (refusal != null) {
            result.completeExceptionally(new IllegalStateException("refused: " + refusal));
          }
        });
    return result.orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS).join();
  }

  public Node node() {
    return node;
  }

  LocalMethods methods() {
    return server.methods();
  }

  public int port() {
    return server.port();
  }

  /// The port of the first address that selects `keyspace`.
  int port(String keyspace) {
    return server.port(keyspace);
  }

  List<SocketAddress> httpAddresses() {
    return server.httpAddresses();
  }

  /// The port of the first address for HTTP only.
  public int httpPort() {
    return ((InetSocketAddress) server.httpAddresses().getFirst()).getPort();
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    server.drain();
    var stopped = new CountDownLatch(1);
    node.stop(stopped::countDown);
    await(stopped);
    server.close();
    env.close();
    loop.close();
    LeakedBuffers.assertNone();
  }

  private static void await(CountDownLatch latch) {
    try {
      if (!latch.await(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException("the node was not ready in time");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
