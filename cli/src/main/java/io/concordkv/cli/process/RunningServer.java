package io.concordkv.cli.process;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.crypt.EncryptedFileSystem;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.RealEnv;
import io.concordkv.cli.config.DiscoveryOptions;
import io.concordkv.cli.config.ServerOptions;
import io.concordkv.cli.discovery.FirstMembers;
import io.concordkv.node.MemberDialer;
import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.LeaderRules;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.server.ConcordServer;
import io.concordkv.server.IoLoop;
import io.concordkv.server.ServerConfig;
import io.concordkv.server.audit.AuditLog;
import io.concordkv.server.keyspace.KeyspaceRules;
import io.concordkv.server.metrics.MeasuredEnv;
import io.concordkv.server.secure.ServerTls;
import io.concordkv.server.wire.RequestLimits;
import io.concordkv.transport.peer.PeerTransport.Expulsion;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A running node with its client and peer ports. It closes its parts in the reverse order of their
/// creation.
final class RunningServer implements AutoCloseable {
  /// Time limit for transferring the leadership and closing the node.
  private static final Duration STOP = Duration.ofSeconds(5);

  /// Minimum number of cores for a separate node thread. With fewer, the wake-ups between the
  /// threads cost more than the parallelism gains.
  private static final int CORES_FOR_TWO_LOOPS = 4;

  private static final Logger LOG = LoggerFactory.getLogger(RunningServer.class);

  private final IoLoop loop;
  private final RealEnv env;
  private final Node node;
  private final ConcordServer server;
  private final @Nullable AuditLog audit;

  private RunningServer(
      RealEnv env, Node node, ConcordServer server, IoLoop loop, @Nullable AuditLog audit) {
    this.audit = audit;
    this.loop = loop;
    this.env = env;
    this.node = node;
    this.server = server;
  }

  /// Returns when the ports are open. Calls `fatal` if the node cannot continue, and `expelled` if
  /// the other members have removed it.
  static RunningServer open(
      ServerOptions options, Consumer<Throwable> fatal, Consumer<Expulsion> expelled) {
    // Unusable certificates are reported before any data is opened.
    var tls = ClientTls.of(options);
    var peerTls = PeerCertificates.of(options);
    var audit = options.audit() == null ? null : AuditLog.open(options.audit());
    var loop = IoLoop.open(fatal);
    var directory = Path.of(options.dataDir());
    var env =
        Runtime.getRuntime().availableProcessors() < CORES_FOR_TWO_LOOPS
            ? RealEnv.on(loop, directory, options.name(), fatal)
            : RealEnv.open(directory, options.name(), fatal);
    if (env.files() instanceof EncryptedFileSystem encrypted) {
      encrypted.requireKeys("");
    }
    var requests =
        RequestLimit.of(
            options.maxRequestBytes(), RequestLimits.DEFAULT.requestBytes(), heapBytes());
    if (!requests.problem().isEmpty()) {
      LOG.warn(requests.problem());
    }
    var operations = RequestLimit.operationsProblem(options.maxTxnOperations());
    if (!operations.isEmpty()) {
      LOG.warn(operations);
    }
    var config = nodeConfig(options, requests.bytes(), env.memory());
    var bootstrap = bootstrap(options, env.files(), peerTls);
    var measured = new MeasuredEnv(env, options.http().metrics());
    var node = onLoop(measured, config, bootstrap, new PeerDialer(env, options, peerTls, expelled));
    warnOfIgnoredSettings(bootstrap, node);
    node.transactions().observeBlocked(problem -> LOG.warn("{}", problem));
    node.observeDamage(problem -> LOG.error("data {}", problem));
    node.placement().observeShortages(ShortageLog::write);
    node.observeLimits(LOG::warn);
    node.defaultShard()
        .whenReady(() -> node.placement().publish(options.keyspaces().placement().labels()));
    var whole = new CompletableFuture<Boolean>();
    node.whenStatePresent(() -> whole.complete(true));
    whole.join();
    var server =
        ConcordServer.open(node, serverConfig(options, requests.bytes(), tls), loop, audit);
    return new RunningServer(env, node, server, loop, audit);
  }

  private static Node onLoop(Env env, NodeConfig config, Bootstrap bootstrap, MemberDialer dialer) {
    var opened = new CompletableFuture<Node>();
    env.loop()
        .post(() -> {
          try {
            opened.complete(Node.open(env, config, bootstrap, dialer));
          } catch (RuntimeException | Error failure) {
            opened.completeExceptionally(failure);
          }
        });
    try {
      return opened.join();
    } catch (CompletionException e) {
      switch (e.getCause()) {
        case RuntimeException failure -> throw failure;
        case Error failure -> throw failure;
        case null, default -> throw e;
      }
    }
  }

  private static Bootstrap bootstrap(
      ServerOptions options, FileSystem files, PeerCertificates tls) {
    boolean settled = Node.isSettled(files);
    boolean named = options.start().discovery() instanceof DiscoveryOptions.Named;
    var members =
        settled || options.joining() ? FirstMembers.named(options) : FirstMembers.find(options);
    return new Bootstrap(
        options.name(),
        members.token(),
        members.urls(),
        options.advertiseClient(),
        !options.joining() && (!settled || (named && !options.start().forceNewCluster())),
        options.joining() && !settled ? ClusterJoin.find(options, tls) : null,
        options.start().lenient());
  }

  private static void warnOfIgnoredSettings(Bootstrap bootstrap, Node node) {
    var wanted = bootstrap.founding() ? MemberIdentity.of(bootstrap, 0) : null;
    if (wanted != null && (wanted.member() != node.id() || wanted.cluster() != node.cluster())) {
      LOG.warn(
          "the --initial-* settings differ from the data directory, and are ignored. To change a"
              + " peer URL, use: concord member update member={} cluster={}",
          Long.toHexString(node.id()),
          Long.toHexString(node.cluster()));
    }
  }

  private static long heapBytes() {
    return Runtime.getRuntime().maxMemory();
  }

  private static NodeConfig nodeConfig(
      ServerOptions options, int requestBytes, MemoryBudget memory) {
    var base = NodeConfig.DEFAULT;
    var config =
        NodeConfig.builder()
            .tick(options.heartbeat())
            .electionTicks(
                Math.toIntExact(options.election().toNanos() / options.heartbeat().toNanos()))
            .snapshotEntries(options.snapshotEntries())
            .catchUpEntries(options.catchUpEntries())
            .mvcc(base.mvcc().withMaxAnswerBytes(memory.limitBytes(MemoryUse.ANSWERS)))
            .watch(base.watch().withProgressInterval(options.watchProgress()))
            .members(
                new MemberRules(
                    options.strictReconfigCheck(),
                    options.maxLearners(),
                    options.promotionMargin(),
                    options.keyspaces().placement().replaceAfter(),
                    options.keyspaces().placement().balancing()))
            .leaders(
                new LeaderRules(
                    options.leaseDriftPercent(),
                    options.electionPriority(),
                    options.keyspaces().deadlocks()))
            .background(
                base.background().toBuilder()
                    .retention(options.retention())
                    .comparison(options.comparison())
                    .leaseCheckpoints(options.leaseCheckpoints())
                    .quotaBytes(Math.max(0, options.quotaBytes()))
                    .build())
            .build();
    return config.toBuilder().acceptRequests(requestBytes, options.maxTxnOperations()).build();
  }

  private static ServerConfig serverConfig(
      ServerOptions options, int requestBytes, @Nullable ServerTls tls) {
    var limits =
        new RequestLimits(
            requestBytes,
            options.maxTxnOperations(),
            options.quotaBytes() == 0 ? RequestLimits.DEFAULT.quotaBytes() : options.quotaBytes());
    var gateway = options.listenGateway();
    var probes = options.listenHttp().stream().filter(url -> !gateway.contains(url)).toList();
    return ServerConfig.builder()
        .listen(ListenAddresses.ofClients(options))
        .tls(tls)
        .http(ListenAddresses.ofClients(probes))
        .limits(limits)
        .connections(options.connections())
        .auth(options.auth())
        .httpRules(options.http().withListen(ListenAddresses.ofClients(gateway)))
        .keyspaces(
            new KeyspaceRules(
                options.keyspaces().domain(),
                ClientTls.dialing(options),
                options.keyspaces().closeNew(),
                options.keyspaces().exclusivePorts()))
        .electionTimeout(options.election())
        .slowCalls(options.logging().slowCalls())
        .build();
  }

  long member() {
    return node.id();
  }

  long cluster() {
    return node.cluster();
  }

  void whenReady(Runnable task) {
    node.defaultShard().whenReady(task);
  }

  /// Completes pending calls, transfers the leadership, and answers the remaining requests, all
  /// within a bounded time.
  @Override
  public void close() {
    server.drain();
    var stopped = new CountDownLatch(1);
    node.stop(stopped::countDown);
    try {
      if (!stopped.await(STOP.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn("stopping exceeds {} s and is aborted", STOP.toSeconds());
        return;
      }
      server.close();
      if (audit != null) {
        audit.close();
      }
      env.close();
      loop.close();
      LOG.info("stopped");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
