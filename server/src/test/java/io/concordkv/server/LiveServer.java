package io.concordkv.server;

import io.concordkv.base.env.RealEnv;
import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.server.metrics.MeasuredEnv;
import io.concordkv.transport.SilentTransport;
import io.concordkv.txn.StepResult;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;

/// A node without peers and its server, in this process.
public final class LiveServer implements AutoCloseable {
  private static final int PATIENCE_SECONDS = 30;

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
      Path directory, NodeConfig config, UnaryOperator<ServerConfig> change) {
    var live = start(directory, config, change, new TreeMap<>());
    var ready = new CountDownLatch(1);
    live.node.whenReady(ready::countDown);
    await(ready);
    return live;
  }

  /// Starts both. The second member of the cluster never runs, so no write succeeds.
  static LiveServer withoutQuorum(Path directory, UnaryOperator<ServerConfig> change) {
    var absent = new TreeMap<String, List<String>>();
    absent.put("absent", List.of("http://127.0.0.1:27092"));
    return start(directory, NodeConfig.DEFAULT, change, absent);
  }

  private static LiveServer start(
      Path directory,
      NodeConfig config,
      UnaryOperator<ServerConfig> change,
      Map<String, List<String>> others) {
    var members = new TreeMap<>(others);
    members.put("golden", List.of("http://127.0.0.1:27091"));
    var bootstrap =
        new Bootstrap("golden", "golden-token", members, List.of("http://127.0.0.1:27090"));
    var opened = new CompletableFuture<Node>();
    var loop = IoLoop.open(opened::completeExceptionally);
    var env = RealEnv.on(loop, directory, "node", opened::completeExceptionally);
    var listen = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var edge = change.apply(ServerConfig.at(listen));
    var measured = new MeasuredEnv(env, edge.httpRules().metrics());
    env.loop()
        .post(() ->
            opened.complete(
                Node.open(measured, config, bootstrap, (_, _, _) -> new SilentTransport())));
    try {
      var node = opened.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
      return new LiveServer(env, node, ConcordServer.open(node, edge, loop), loop);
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

  public int port() {
    return server.port();
  }

  /// The port of the first address that selects `keyspace`.
  int port(String keyspace) {
    return server.port(keyspace);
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
