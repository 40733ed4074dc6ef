package io.concordkv.member.process;

import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.cipher.EncryptedFileSystem;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.real.RealEnv;
import io.concordkv.client.ConcordClient;
import io.concordkv.edge.audit.AuditLog;
import io.concordkv.edge.memory.MemoryMonitor;
import io.concordkv.edge.metrics.MeasuredEnv;
import io.concordkv.edge.secure.MemberTls;
import io.concordkv.edge.secure.ServerTls;
import io.concordkv.edge.wire.ProgramBuild;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.member.backup.MemberProver;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.copy.RemoteLink;
import io.concordkv.member.discovery.FirstMembers;
import io.concordkv.member.join.ClusterSearch;
import io.concordkv.member.join.JoinPort;
import io.concordkv.member.options.DiscoveryOptions;
import io.concordkv.member.options.JoinOptions;
import io.concordkv.member.options.RequestOptions;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.member.repository.MemberTargets;
import io.concordkv.member.restoration.RestoredDirectory;
import io.concordkv.node.DataDirectoryLock;
import io.concordkv.node.MemberDialer;
import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.join.OwnMembership;
import io.concordkv.node.join.RemovedData;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.server.ConcordServer;
import io.concordkv.server.IoLoop;
import io.concordkv.server.ServerConfig;
import io.concordkv.transport.peer.PeerTransport.Expulsion;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A server in the calling process: a node with its client and peer ports.
///
/// It changes no state of the process and never ends it, so a process can run several servers. Each
/// sizes its budgets for the whole heap. The caller sets up what all servers share: the
/// destinations of the log, and the keys for encrypted files
/// ([io.concordkv.member.config.EncryptionSettings]).
public final class RunningServer implements AutoCloseable {
  /// Time limit for transferring the leadership and closing the node.
  private static final Duration STOP = Duration.ofSeconds(5);

  /// Minimum number of cores for a separate node thread. With fewer, the wake-ups between the
  /// threads cost more than the parallelism gains.
  private static final int CORES_FOR_TWO_LOOPS = 4;

  /// More threads for connections would only wait for the one loop of the node.
  private static final int MOST_CONNECTION_THREADS = 8;

  private static final Logger LOG = LoggerFactory.getLogger(RunningServer.class);

  private final IoLoop loop;
  private final Map<String, ConcordClient> peerClusters = new TreeMap<>();

  // Null until the start has opened them.
  private @Nullable ServerTls clientTls;
  private @Nullable PeerCertificates peerTls;
  private @Nullable AuditLog audit;
  private @Nullable RealEnv env;
  private @Nullable ClusterSearch search;
  private @Nullable Node node;
  private @Nullable MemberTargets targets;
  private @Nullable MemberProver prover;
  private @Nullable ConcordServer server;

  private final AtomicBoolean closed = new AtomicBoolean();

  /// With the setting `rejoin-after`, it completes when the cluster reports the removal of this
  /// member. Its value is true if the data is older than this start, and the member has never been
  /// ready with it.
  private final CompletableFuture<Boolean> removal = new CompletableFuture<>();

  /// Whether this server has joined, or has been ready.
  private volatile boolean tookPart;

  private RunningServer(IoLoop loop) {
    this.loop = loop;
  }

  /// Prepares the data directory, and returns when the ports are open. With the setting `join`, an
  /// empty member first waits for its cluster. With `rejoin-after`, the data of a removed member is
  /// moved aside before that. A failed start closes all parts that it has opened.
  ///
  /// @param fatal called if the state of the node can no longer be trusted. It should end the
  ///   process
  /// @param expelled called on the node's loop if the other members have removed this one. It
  ///   should close the server on another thread
  public static RunningServer start(
      ServerOptions options, Consumer<Throwable> fatal, Consumer<Expulsion> expelled) {
    var directory = Path.of(options.dataDir());
    if (options.start().encrypted()
        && !(RealEnv.filesIn(directory) instanceof EncryptedFileSystem)) {
      throw new ConfigException(
          "the settings name encryption keys, but this process has not loaded them: call EncryptionSettings.use before the start");
    }
    WalDirectory.link(directory, options.start().walDir());
    if (options.start().rejoins()) {
      RemovedData.resume(RealEnv.rawFilesIn(directory));
    }
    RestoredDirectory.prepare(directory);
    if (options.start().forceNewCluster()) {
      ForcedCluster.make(directory);
    }
    LOG.info(
        "starting version={} api={} name={} data-dir={} pid={} commit={}",
        ProgramBuild.VERSION,
        ProgramBuild.ETCD_API,
        options.name(),
        options.dataDir(),
        ProcessHandle.current().pid(),
        ProgramBuild.COMMIT);
    var running = new RunningServer(IoLoop.open(connectionThreads(), fatal));
    try {
      running.open(options, fatal, why -> running.expel(why, options, expelled));
    } catch (RuntimeException | Error failure) {
      if (running.release() && options.start().rejoins() && MemberIdentity.isRemoval(failure)) {
        moveDataAside(options);
        return start(options, fatal, expelled);
      }
      throw failure;
    }
    RestoredDirectory.started(directory);
    var nodeLoop = Objects.requireNonNull(running.env).loop();
    running.whenRemoved(_ -> nodeLoop.post(() -> expelled.accept(Expulsion.REMOVED)));
    return running;
  }

  /// With `rejoin-after`, the caller hears of a removal only if the start does not handle it.
  private void expel(Expulsion why, ServerOptions options, Consumer<Expulsion> expelled) {
    if (why == Expulsion.REMOVED && options.start().rejoins()) {
      removal.complete(!tookPart);
    } else {
      expelled.accept(why);
    }
  }

  /// With `rejoin-after`, tells `listener` of the removal, and whether it had preceded this start.
  public void whenRemoved(Consumer<Boolean> listener) {
    var _ = removal.thenAccept(listener);
  }

  /// Only for a removed member whose node is closed.
  public static void moveDataAside(ServerOptions options) {
    var files = RealEnv.rawFilesIn(Path.of(options.dataDir()));
    RemovedData.moveAside(files);
    LOG.warn(
        "this member was removed from the cluster. Its data was moved to {} and {}, and it joins as a new member",
        files.describe(MemberIdentity.REMOVED),
        files.describe("wal/" + MemberIdentity.REMOVED));
  }

  /// Half of the cores: the node, its log and its workers need the others.
  private static int connectionThreads() {
    int cores = Runtime.getRuntime().availableProcessors();
    return cores < CORES_FOR_TWO_LOOPS ? 1 : Math.min(cores / 2, MOST_CONNECTION_THREADS);
  }

  private void open(
      ServerOptions options, Consumer<Throwable> fatal, Consumer<Expulsion> expelled) {
    // Unusable certificates are reported before any data is opened.
    var tls = ClientTls.of(options);
    clientTls = tls;
    var peerTls = PeerCertificates.of(options);
    this.peerTls = peerTls;
    options
        .start()
        .peerClusters()
        .forEach((name, peer) -> peerClusters.put(name, ConcordClient.open(peer)));
    var memberTls = MemberTlsAssembly.of(options, peerTls);
    audit = options.audit() == null ? null : AuditLog.open(options.audit());
    var directory = Path.of(options.dataDir());
    boolean sharesLoop = Runtime.getRuntime().availableProcessors() < CORES_FOR_TWO_LOOPS;
    var env =
        sharesLoop
            ? RealEnv.on(loop, directory, options.name(), fatal)
            : RealEnv.open(directory, options.name(), fatal);
    this.env = env;
    if (env.files() instanceof EncryptedFileSystem encrypted) {
      encrypted.requireKeys("");
    }
    var limits = limits(options.requests());
    var config =
        options.node().toBuilder()
            .mvcc(
                options
                    .node()
                    .mvcc()
                    .withMaxAnswerBytes(env.memory().limitBytes(MemoryUse.ANSWERS)))
            .acceptRequests(limits.requestBytes(), limits.txnOperations())
            .build();

    var joins = options.start().discovery() instanceof JoinOptions it ? new JoinPort(it) : null;
    var dialer =
        new PeerDialer(
            env,
            sharesLoop ? loop.thread() : null,
            options,
            peerTls,
            expelled,
            joins == null ? _ -> "" : joins::page);
    tookPart = !MemberIdentity.isSettled(env.files());
    if (!tookPart && options.start().discovery() instanceof JoinOptions join) {
      askCluster(env.files(), join, options.advertisePeer(), dialer);
    }
    var bootstrap =
        joins == null || MemberIdentity.isSettled(env.files())
            ? bootstrap(options, env.files(), peerTls)
            : JoinWait.await(env, options, dialer, joins);
    var measured = new MeasuredEnv(env, options.server().httpRules().metrics());
    var node = onLoop(measured, config, bootstrap, dialer);
    this.node = node;
    PlaintextRemoval.start(env);
    whenReady(() -> tookPart = true);
    if (joins != null) {
      joins.connect(node, options.advertisePeer());
      OwnMembership.complete(
          node.env().loop(),
          node.id(),
          node.defaultShard(),
          options.advertisePeer(),
          why -> LOG.info("waiting to complete the membership: {}", why),
          this::stopSearch);
    }
    if (search != null) {
      search.repeat(() -> env.loop().post(() -> expelled.accept(Expulsion.REMOVED)), fatal);
    }
    warnOfIgnoredSettings(bootstrap, node);
    var links = new TreeMap<String, ClusterLink>();
    peerClusters.forEach((name, client) -> links.put(name, new RemoteLink(client, env.loop())));
    var asked = new CompletableFuture<Boolean>();
    node.standby().connect(links, options.start().standbyOf(), () -> asked.complete(true));
    node.transactions().observeBlocked(problem -> LOG.warn("{}", problem));
    node.observeDamage(problem -> LOG.error("data {}", problem));
    node.observeConditions(change -> LOG.warn("state of the member {}", change));
    node.watchClocks(LOG::warn);
    node.upgrade().observeWarnings(LOG::warn);
    node.placement().observeShortages(ShortageLog::write);
    var backups = options.start().backups();
    var targets = new MemberTargets(env, backups.targets(), backups.keys(), fatal);
    this.targets = targets;
    var prover = new MemberProver(directory);
    this.prover = prover;
    env.loop()
        .post(() -> {
          node.backups().observe(LOG::warn, LOG::info);
          node.backups().connect(targets.workers(), prover);
        });
    node.observeLimits(LOG::warn);
    node.splits().observe(LOG::info);
    node.defaultShard().whenReady(() -> node.placement().publish(options.labels()));
    var whole = new CompletableFuture<Boolean>();
    node.whenStatePresent(() -> whole.complete(true));
    // A removed member gets no state from its peers.
    whenRemoved(earlier -> whole.complete(!earlier));
    if (!whole.join()) {
      throw MemberIdentity.read(env.files()).removed();
    }
    // The first responses of the peer clusters decide whether this one serves. They take at most 3
    // s.
    asked.join();
    server = ConcordServer.open(node, serverConfig(options, limits, tls, memberTls), loop, audit);
  }

  /// Precedes the node: a copy of a running member must neither vote nor connect.
  private void askCluster(
      FileSystem files, JoinOptions join, List<String> peerUrls, PeerDialer dialer) {
    // A second process on the same directory fails here, since it is no copy.
    try (var _ = DataDirectoryLock.of(files)) {
      var identity = MemberIdentity.read(files);
      search = new ClusterSearch(join, identity, peerUrls, dialer::found);
      if (search.askBeforeOpening() && join.rejoin()) {
        throw identity.removed();
      }
    }
  }

  private void stopSearch() {
    if (search != null) {
      search.stop();
    }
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
      var node = opened.join();
      // A member without a quorum never becomes ready, and a recovery needs these ids.
      LOG.info(
          "opened member={} cluster={}",
          Long.toHexString(node.id()),
          Long.toHexString(node.cluster()));
      return node;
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
    boolean settled = MemberIdentity.isSettled(files);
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

  private static RequestLimits limits(RequestOptions wanted) {
    var usual = RequestLimits.DEFAULT;
    var size =
        RequestLimit.of(wanted.maxBytes(), usual.requestBytes(), Runtime.getRuntime().maxMemory());
    Stream.of(size.problem(), RequestLimit.operationsProblem(wanted.maxTxnOperations()))
        .filter(problem -> !problem.isEmpty())
        .forEach(LOG::warn);
    return new RequestLimits(
        size.bytes(),
        wanted.maxTxnOperations(),
        wanted.quotaBytes() == 0 ? usual.quotaBytes() : wanted.quotaBytes(),
        Long.MAX_VALUE);
  }

  /// Adds the parts that need the machine: resolved addresses, certificates and the size of the
  /// heap.
  private static ServerConfig serverConfig(
      ServerOptions options, RequestLimits limits, @Nullable ServerTls tls, MemberTls memberTls) {
    var gateway = options.listenGateway();
    var probes = options.listenHttp().stream().filter(url -> !gateway.contains(url)).toList();
    return options.server().toBuilder()
        .listen(ListenAddresses.ofClients(options))
        .tls(tls)
        .memberTls(memberTls)
        .http(ListenAddresses.ofClients(probes))
        .limits(limits)
        .httpRules(options.server().httpRules().withListen(ListenAddresses.ofClients(gateway)))
        .keyspaces(options.keyspaces().rules(ClientTls.dialing(options)))
        .build();
  }

  /// Starts the circuit breaker for the real memory. Only for the one server of a process.
  public void monitorMemory() {
    MemoryMonitor.start(Objects.requireNonNull(env).memory());
  }

  public long member() {
    return Objects.requireNonNull(node).id();
  }

  public long cluster() {
    return Objects.requireNonNull(node).cluster();
  }

  /// Runs `task` on the node's loop once the cluster has a leader and knows this member.
  public void whenReady(Runnable task) {
    Objects.requireNonNull(node).defaultShard().whenReady(task);
  }

  /// Completes pending calls, transfers the leadership, and responds to the remaining requests, all
  /// within a bounded time. Further calls do nothing. Do not call it on the node's loop.
  @Override
  public void close() {
    if (closed.compareAndSet(false, true) && release()) {
      LOG.info("stopped");
    }
  }

  /// Closes the open parts. Returns false if the node has not stopped in time.
  private boolean release() {
    stopSearch();
    if (server != null) {
      server.drain();
    }
    peerClusters.values().forEach(ConcordClient::close);
    if (node != null && !stop(node)) {
      closeAudit();
      return false;
    }
    if (server != null) {
      server.close();
    }
    if (prover != null) {
      prover.close();
    }
    if (targets != null) {
      targets.close();
    }
    closeAudit();
    if (env != null) {
      env.close();
      env.closeFiles();
    }
    loop.close();
    if (clientTls != null) {
      clientTls.context().releaseNative();
    }
    if (peerTls != null) {
      peerTls.release();
    }
    return true;
  }

  private void closeAudit() {
    if (audit != null) {
      audit.close();
    }
  }

  private static boolean stop(Node node) {
    var stopped = new CountDownLatch(1);
    node.stop(stopped::countDown);
    try {
      if (stopped.await(STOP.toMillis(), TimeUnit.MILLISECONDS)) {
        return true;
      }
      LOG.warn("stopping exceeds {} s and is aborted", STOP.toSeconds());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }
}
