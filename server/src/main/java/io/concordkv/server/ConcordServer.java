package io.concordkv.server;

import io.concordkv.base.Check;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.arrival.ArrivalMemory;
import io.concordkv.edge.arrival.ConnectionGate;
import io.concordkv.edge.audit.AuditLog;
import io.concordkv.edge.auth.ExternalLogins;
import io.concordkv.edge.call.ClusterAuthentication;
import io.concordkv.edge.call.ProcessLimits;
import io.concordkv.edge.clients.ClientConnections;
import io.concordkv.edge.clients.OpenClients;
import io.concordkv.edge.clients.OpenWatches;
import io.concordkv.edge.feature.ServerContext;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.forward.FrameReceiver;
import io.concordkv.edge.gateway.JsonGateway;
import io.concordkv.edge.health.CatchUpHealth;
import io.concordkv.edge.health.StoreHealth;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.keyspace.PrefixedMethods;
import io.concordkv.edge.keyspace.RequestProxy;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.metrics.CallCounts;
import io.concordkv.edge.metrics.LogMetrics;
import io.concordkv.edge.metrics.MetricsPage;
import io.concordkv.edge.wire.NetworkLimits;
import io.concordkv.node.Node;
import io.concordkv.node.join.ReplicaCatchUp;
import io.concordkv.server.ClientPorts.Kind;
import io.concordkv.server.grpc.GrpcService;
import io.concordkv.server.http.HealthChecks;
import io.concordkv.server.http.HttpPaths;
import io.concordkv.server.http.HttpService;
import io.concordkv.server.http.MetricsPath;
import io.concordkv.server.rpc.EtcdServices;
import io.grpc.ServerInterceptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the requests of clients to one node. It owns neither the node nor the I/O loop.
///
/// Shut down in this order: [#drain()], stop the node, which completes all pending requests,
/// [#close()], close the environment of the node, and close the loop last, because it sends the
/// responses.
public final class ConcordServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConcordServer.class);

  private final ServerConfig config;
  private final EtcdServices services;
  private final List<ServerFeature> features;
  private final KeyspaceRoutes routes;
  private final MemberConnections others;
  private final ClientPorts ports;
  private final Future<?> ticks;
  private final AtomicBoolean stopped = new AtomicBoolean();

  private ConcordServer(
      ServerConfig config,
      EtcdServices services,
      List<ServerFeature> features,
      KeyspaceRoutes routes,
      MemberConnections others,
      ClientPorts ports,
      Future<?> ticks) {
    this.config = config;
    this.services = services;
    this.features = features;
    this.routes = routes;
    this.others = others;
    this.ports = ports;
    this.ticks = ticks;
  }

  /// Binds all ports and starts to serve. Throws [UncheckedIOException] if a port cannot be bound.
  ///
  /// @param audit an audit log that the caller closes afterwards, or null for none
  public static ConcordServer open(
      Node node, ServerConfig config, IoLoop loop, @Nullable AuditLog audit) {
    Check.that(!config.listen().isEmpty(), "a server needs a listen address");
    var arrivals = ArrivalMemory.of(node.memory());
    var keyspaces = new HostedKeyspaces(node.shards(), node.keyspaces(), node.cuts());
    var methods = new KeyspaceMethods();
    var clients = new OpenClients(new ClientConnections(), new OpenWatches());
    var server =
        new ServerContext(
            node, keyspaces, methods, clients, config.limits().within(node.memory()), audit);
    var others = new MemberConnections(node, config, loop);
    var rules = config.httpRules();
    var calls = new CallCounts(rules.extensiveMetrics(), RequestProxy::isPassed);
    var assembled = FeatureAssembly.of(server, config, others, calls, loop);
    var features = assembled.features();
    var process =
        ProcessLimits.of(
            node.memory(),
            config.auth(),
            config.slowCalls(),
            assembled.hotspots(),
            assembled.tracer(),
            clients);
    var protection =
        new ClusterAuthentication(
            node.env(), node.defaultShard(), node.users(), node::hearsCluster);
    var services =
        new EtcdServices(
            server, features, assembled.validators(), config.auth(), protection, process);
    var gateway =
        config.httpRules().gateway()
            ? new JsonGateway(
                services.methods(),
                config.limits().receiveBytes(),
                services.memoryOf(KeyspaceSelector.DEFAULT).requests(),
                loop::schedule,
                calls)
            : null;
    calls.count(services.definitions());
    var page = new MetricsPage(node, rules.metrics(), config.slowCalls(), keyspaces::isLeaderless);

    var checks =
        new HealthChecks(
            new CatchUpHealth(
                new StoreHealth(node.defaultShard()),
                ReplicaCatchUp.start(node.env(), node.shards(), node.placement())),
            page.health(),
            () -> assembled.site().remark(keyspaces.remark()));
    var browsers = rules.browsers(config.keyspaces().domain(), others.members()::hosts);
    var switches = new HttpPaths.Switches(rules.profiling(), rules.console());
    var paths =
        new HttpPaths(
            "HTTP pages",
            node.memory(),
            checks,
            new MetricsPath(node.defaultShard(), page, () -> !protection.isEnabled()),
            browsers,
            switches,
            gateway,
            arrivals,
            features);
    var probes =
        new HttpPaths(
            "HTTP probes",
            node.memory(),
            checks,
            new MetricsPath(node.defaultShard(), page, () -> true),
            browsers,
            switches,
            null,
            arrivals,
            features);
    var assembly = new HandlerAssembly(server, services, config, calls, paths, others, loop);
    page.register(calls, keyspaces, assembly.proxy(), new LogMetrics(audit));
    features.forEach(page::register);
    var routes = assembly.routes();
    methods.searchWith(routes);
    var confined = assembly.confined(routes, clients.connections());
    var gate = new ConnectionGate(node.fileBudget(), node.memory(), clients.connections());
    var ports = new ClientPorts(loop, gate);
    var setUp = new AuthenticationGate(node.defaultShard().access(), config.auth().required());
    // The documentation of the package `server.call` lists all checks of a call in their order.
    List<ServerInterceptor> interceptors =
        List.of(
            new PrefixedMethods(node.defaultShard()),
            others.clients(),
            setUp,
            assembled.primaryGate(),
            assembled.site());
    var limits = limits(config, node.memory());
    var tls = config.tls();
    try {
      for (var listen : config.http()) {
        var http = new HttpService(probes, confined.guardProbes(probes.front()::serve));
        ports.add(listen, Kind.PROBES, () -> OnePort.open(http, null, listen, tls));
      }
      for (var listen : rules.listen()) {
        var http = new HttpService(paths, setUp.guard(exchange -> confined.serve(exchange, "")));
        ports.add(listen, Kind.GATEWAY, () -> OnePort.open(http, null, listen, tls));
      }
      for (var listen : config.listen()) {
        var http =
            new HttpService(
                paths, setUp.guard(exchange -> confined.serve(exchange, listen.keyspace())));
        var grpc = new GrpcService(confined.at(listen.keyspace()), interceptors, calls, limits);
        ports.add(listen, Kind.CLIENTS, () -> OnePort.open(http, grpc, listen, tls));
      }
    } catch (IOException e) {
      ports.drain();
      ports.close();
      throw new UncheckedIOException(e);
    }
    var framed = new GrpcService(confined.at(""), interceptors, calls, limits);
    node.calls().serve(new FrameReceiver(framed::find, calls, loop.group()));
    long tickNanos = config.electionTimeout().toNanos();
    var ticks =
        loop.thread()
            .scheduleAtFixedRate(
                () -> {
                  services.tick();
                  routes.tick();
                  others.tick();
                  features.forEach(ServerFeature::tick);
                  arrivals.tick();
                },
                tickNanos,
                tickNanos,
                TimeUnit.NANOSECONDS);
    LOG.info("listening addresses={} http={}", ports.addresses(true), ports.addresses(false));
    features.forEach(ServerFeature::start);
    return new ConcordServer(config, services, features, routes, others, ports, ticks);
  }

  /// Headers are decoded before they are admitted, and then take up to four times their size. Only
  /// one thread at a time decodes large ones.
  private static GrpcService.Limits limits(ServerConfig config, MemoryBudget memory) {
    var rules = config.connections();
    return new GrpcService.Limits(
        config.limits().receiveBytes(),
        Math.clamp(
            memory.limitBytes(MemoryUse.REQUESTS) / 4,
            NetworkLimits.GRPC_HEADER_BYTES / 8,
            NetworkLimits.GRPC_HEADER_BYTES),
        rules.maxStreams(),
        rules.shortestPing(),
        rules.pings() ? rules.pingInterval() : Duration.ZERO,
        rules.pingTimeout());
  }

  /// The methods of the default keyspace.
  LocalMethods methods() {
    return services.methods();
  }

  /// The port of the first listen address that has one.
  public int port() {
    return ports.port(_ -> true);
  }

  /// The port of the first listen address that selects `keyspace`.
  int port(String keyspace) {
    return ports.port(keyspace::equals);
  }

  /// The addresses that accept plain HTTP only.
  public List<SocketAddress> httpAddresses() {
    return ports.addresses(false);
  }

  /// Closes the ports, ends all streams, and waits a bounded time for pending calls. The node must
  /// still run.
  public void drain() {
    LOG.info("stopping addresses={}", ports.addresses(true));
    ports.drain();
    var framed = others.drain();
    long endNanos = System.nanoTime() + config.drain().toNanos();
    services.stop();
    routes.stop();
    await();
    await(framed, endNanos);
    stopFeatures();
  }

  private void stopFeatures() {
    if (!stopped.getAndSet(true)) {
      features.forEach(ServerFeature::stop);
    }
  }

  /// Call after the node has stopped. Waits a bounded time until all responses are sent, then
  /// cancels the calls that are still open. The event loop must still run, so that those calls
  /// learn of it.
  @Override
  public void close() {
    config.auth().external().values().forEach(ExternalLogins::close);
    ports.drain();
    if (!await()) {
      ports.abort();
      await();
    }
    ports.close();
    others.close();
    config.listen().forEach(SocketFile::remove);
    config.http().forEach(SocketFile::remove);
    ticks.cancel(false);
    stopFeatures();
  }

  private static void await(CountDownLatch framed, long endNanos) {
    try {
      var _ = framed.await(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean await() {
    try {
      return ports.await(config.drain());
    } catch (InterruptedException e) {
      ports.abort();
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
