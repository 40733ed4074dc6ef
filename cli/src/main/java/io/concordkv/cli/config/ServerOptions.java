package io.concordkv.cli.config;

import io.concordkv.base.NetworkUrl;
import io.concordkv.mvcc.watch.WatchOptions;
import io.concordkv.node.api.ComparisonRules;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.api.LeaderRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.raft.RaftConfig;
import io.concordkv.server.ConnectionRules;
import io.concordkv.server.HttpRules;
import io.concordkv.server.audit.AuditRules;
import io.concordkv.server.auth.AuthOptions;
import io.concordkv.txn.DeadlockRule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The complete and validated options of one server.
///
/// @param peerWire transport protocol between members
/// @param initialCluster peer URLs of the initial members by name, in the given order
/// @param joining whether the cluster already exists; ignored once there is data
/// @param snapshotEntries applied entries between two flushes of the state
/// @param catchUpEntries applied entries kept in memory for slow members
/// @param quotaBytes 0: the default
/// @param promotionMargin in entries; 0: no automatic promotion of learners
/// @param leaseDriftPercent 0: no leader leases
/// @param retention history that the leader keeps if no client compacts
/// @param comparison when members compare their data
/// @param leaseCheckpoints whether a new leader knows the remaining time of leases
/// @param watchProgress interval of progress notifications to idle watches
/// @param listenHttp addresses for HTTP without gRPC; may be empty
/// @param listenGateway those of them that serve the gateway, too
/// @param connections limits of client connections
/// @param auth logins of users
/// @param clientTls TLS of the addresses for clients
/// @param peerTls TLS between members
/// @param start options that matter only while the member starts
/// @param http rules for HTTP requests
/// @param audit null: no audit log
/// @param keyspaces how clients select a keyspace
public record ServerOptions(
    String name,
    String dataDir,
    List<ListenUrl> listenClient,
    List<String> advertiseClient,
    List<ListenUrl> listenPeer,
    List<String> advertisePeer,
    PeerWire peerWire,
    Map<String, List<String>> initialCluster,
    boolean joining,
    String token,
    long snapshotEntries,
    long catchUpEntries,
    Duration heartbeat,
    Duration election,
    int maxRequestBytes,
    int maxTxnOperations,
    long quotaBytes,
    boolean strictReconfigCheck,
    int maxLearners,
    long promotionMargin,
    int electionPriority,
    int leaseDriftPercent,
    HistoryRetention retention,
    ComparisonRules comparison,
    boolean leaseCheckpoints,
    Duration watchProgress,
    List<ListenUrl> listenHttp,
    List<ListenUrl> listenGateway,
    ConnectionRules connections,
    AuthOptions auth,
    HttpRules http,
    LogOptions logging,
    TlsOptions clientTls,
    TlsOptions peerTls,
    StartOptions start,
    @Nullable AuditRules audit,
    KeyspaceOptions keyspaces) {
  /// Minimum interval. Shorter values are raised to it, as in etcd.
  private static final Duration SHORTEST_PROGRESS = Duration.ofMillis(100);

  /// Minimum ping interval that gRPC servers written in Go apply by default.
  private static final Duration UNTOLD_PING = Duration.ofMinutes(5);

  /// The maximum of an unsigned 32-bit counter.
  private static final long MAX_STREAMS = 0xFFFF_FFFFL;

  /// @param dataDirOtherwise default data directory; `{name}` stands for the name of the member
  public static ServerOptions of(ServerSettings settings, String dataDirOtherwise) {
    return of(settings, dataDirOtherwise, _ -> false);
  }

  /// @param hasData whether a data directory names the members. An unusable `--initial-cluster`
  ///   then only adds a warning to `settings`
  public static ServerOptions of(
      ServerSettings settings, String dataDirOtherwise, Predicate<String> hasData) {
    var name = settings.text(ServerSetting.NAME);
    var dataDir =
        settings.given(ServerSetting.DATA_DIR)
            ? settings.text(ServerSetting.DATA_DIR)
            : dataDirOtherwise.replace("{name}", name);
    var listenClient = urls(settings, ServerSetting.LISTEN_CLIENT_URLS);
    var listenPeer = peerUrls(settings, ServerSetting.LISTEN_PEER_URLS);
    var listenHttp = listenHttp(settings);
    var clientTls = TlsOptions.ofClients(settings);
    var peerTls = TlsOptions.ofPeers(settings);
    clientTls.check(listenClient, "--cert-file, --key-file");
    clientTls.check(listenHttp, "--cert-file, --key-file");
    var keyspaces = KeyspaceOptions.of(settings);
    clientTls.check(keyspaces.urls(), "--cert-file, --key-file");
    peerTls.check(listenPeer, "--peer-cert-file, --peer-key-file");
    var advertisePeer = advertised(settings, ServerSetting.INITIAL_ADVERTISE_PEER_URLS, listenPeer);
    var cluster = Map.of(name, advertisePeer);
    try {
      cluster = cluster(settings, name, listenPeer, advertisePeer);
    } catch (ConfigException stale) {
      if (!hasData.test(dataDir)) {
        throw stale;
      }
      settings.warn(stale.getMessage() + ". It is ignored: the data directory has the members");
    }
    var heartbeat = settings.number(ServerSetting.HEARTBEAT_INTERVAL, 1, 60_000);
    var election = settings.number(ServerSetting.ELECTION_TIMEOUT, 1, 600_000);
    if (election < 5 * heartbeat) {
      throw new ConfigException(
          "--election-timeout (%d ms) must be at least five times --heartbeat-interval (%d ms)"
              .formatted(election, heartbeat));
    }
    return new ServerOptions(
        name,
        dataDir,
        listenClient,
        advertisedToClients(settings, listenClient),
        listenPeer,
        advertisePeer,
        PeerWire.of(settings),
        cluster,
        joining(settings),
        settings.text(ServerSetting.INITIAL_CLUSTER_TOKEN),
        entries(settings, ServerSetting.SNAPSHOT_COUNT),
        entries(settings, ServerSetting.SNAPSHOT_CATCHUP_ENTRIES),
        Duration.ofMillis(heartbeat),
        Duration.ofMillis(election),
        limit(settings, ServerSetting.MAX_REQUEST_BYTES, 1024, Integer.MAX_VALUE),
        limit(settings, ServerSetting.MAX_TXN_OPS, 1, NodeConfig.MAX_OPERATIONS),
        settings.number(ServerSetting.QUOTA_BACKEND_BYTES, Long.MIN_VALUE, Long.MAX_VALUE),
        settings.flag(ServerSetting.STRICT_RECONFIG_CHECK),
        limit(settings, ServerSetting.MAX_LEARNERS, 0, 1000),
        settings.number(ServerSetting.LEARNER_PROMOTION_MARGIN, 0, 1_000_000),
        Math.toIntExact(
            settings.number(ServerSetting.ELECTION_PRIORITY, 0, RaftConfig.HIGHEST_PRIORITY)),
        Math.toIntExact(
            settings.number(ServerSetting.LEADER_LEASE_DRIFT, 0, LeaderRules.MAX_DRIFT_PERCENT)),
        RetentionSettings.of(settings),
        ComparisonSettings.of(settings),
        ComparisonSettings.leaseCheckpoints(settings),
        watchProgress(settings),
        listenHttp,
        settings.given(ServerSetting.LISTEN_CLIENT_HTTP_URLS)
            ? urls(settings, ServerSetting.LISTEN_CLIENT_HTTP_URLS)
            : List.of(),
        connections(settings),
        AuthSettings.of(settings),
        HttpSettings.of(settings),
        LogOptions.of(settings),
        clientTls,
        peerTls,
        StartOptions.of(settings),
        AuditSettings.of(settings),
        keyspaces);
  }

  /// 0 stands for the default, as in etcd.
  private static long entries(ServerSettings settings, ServerSetting setting) {
    long entries = settings.number(setting, 0, Long.MAX_VALUE);
    return entries == 0 ? Long.parseLong(setting.otherwise()) : entries;
  }

  /// Users of etcd lift a limit with a very large number. It counts as `most`.
  private static int limit(ServerSettings settings, ServerSetting setting, int least, int most) {
    return (int) Math.min(settings.number(setting, least, Long.MAX_VALUE), most);
  }

  private static Duration watchProgress(ServerSettings settings) {
    var interval = settings.duration(ServerSetting.WATCH_PROGRESS_NOTIFY_INTERVAL);
    if (interval.isZero()) {
      return WatchOptions.DEFAULT.progressInterval();
    }
    return interval.compareTo(SHORTEST_PROGRESS) < 0 ? SHORTEST_PROGRESS : interval;
  }

  private static List<ListenUrl> listenHttp(ServerSettings settings) {
    return Stream.of(ServerSetting.LISTEN_METRICS_URLS, ServerSetting.LISTEN_CLIENT_HTTP_URLS)
        .filter(settings::given)
        .flatMap(setting -> urls(settings, setting).stream())
        .distinct()
        .toList();
  }

  private static ConnectionRules connections(ServerSettings settings) {
    long streams = settings.number(ServerSetting.MAX_CONCURRENT_STREAMS, 0, MAX_STREAMS);
    var shortestPing = settings.duration(ServerSetting.GRPC_KEEPALIVE_MIN_TIME);
    return new ConnectionRules(
        streams == 0 ? Integer.MAX_VALUE : (int) Math.min(streams, Integer.MAX_VALUE),
        shortestPing.isZero() ? UNTOLD_PING : shortestPing,
        settings.duration(ServerSetting.GRPC_KEEPALIVE_INTERVAL),
        settings.duration(ServerSetting.GRPC_KEEPALIVE_TIMEOUT));
  }

  private static boolean joining(ServerSettings settings) {
    return switch (settings.text(ServerSetting.INITIAL_CLUSTER_STATE)) {
      case "new" -> false;
      case "existing" -> true;
      default ->
          throw new ConfigException(
              settings.origin(ServerSetting.INITIAL_CLUSTER_STATE) + " must be new or existing");
    };
  }

  private static List<ListenUrl> urls(ServerSettings settings, ServerSetting setting) {
    var origin = settings.origin(setting);
    var urls = settings.list(setting).stream().map(url -> ListenUrl.parse(url, origin)).toList();
    if (urls.isEmpty()) {
      throw new ConfigException(origin + " names no address");
    }
    return urls;
  }

  private static List<ListenUrl> peerUrls(ServerSettings settings, ServerSetting setting) {
    var origin = settings.origin(setting);
    urls(settings, setting).forEach(url -> ListenUrl.parsePeer(url.toString(), origin));
    return urls(settings, setting);
  }

  private static List<String> advertised(
      ServerSettings settings, ServerSetting setting, List<ListenUrl> listen) {
    if (!settings.given(setting)) {
      return listen.stream()
          .map(url -> (url.everywhere() ? url.withHost("localhost") : url).toString())
          .toList();
    }
    return urls(settings, setting).stream().map(ListenUrl::toString).toList();
  }

  /// Returns the advertised client URLs. The default is the listen addresses. Clients cannot
  /// connect to `0.0.0.0`: for a configuration file, the address of this machine replaces it, as in
  /// etcd; flags and variables require an explicit URL.
  private static List<String> advertisedToClients(ServerSettings settings, List<ListenUrl> listen) {
    if (settings.given(ServerSetting.ADVERTISE_CLIENT_URLS)
        || listen.stream().noneMatch(ListenUrl::everywhere)) {
      return advertised(settings, ServerSetting.ADVERTISE_CLIENT_URLS, listen);
    }
    var reachable = listen.stream().filter(url -> !url.everywhere() && !url.isLocal()).toList();
    if (!reachable.isEmpty()) {
      return reachable.stream().map(ListenUrl::toString).toList();
    }
    var wildcard = listen.stream().filter(ListenUrl::everywhere).findFirst().orElseThrow();
    var host =
        settings.fromFile(ServerSetting.LISTEN_CLIENT_URLS)
            ? DefaultHost.find()
            : Optional.<String>empty();
    if (host.isEmpty()) {
      throw new ConfigException(
          "%s is every address of this machine, so clients do not know where to connect: --advertise-client-urls is required, as %s"
              .formatted(
                  settings.origin(ServerSetting.LISTEN_CLIENT_URLS), wildcard.withHost("HOST")));
    }
    return List.of(wildcard.withHost(host.get()).toString());
  }

  private static Map<String, List<String>> cluster(
      ServerSettings settings, String name, List<ListenUrl> listen, List<String> advertised) {
    var members = new LinkedHashMap<String, List<String>>();
    var owners = new HashMap<String, String>();
    var origin = settings.origin(ServerSetting.INITIAL_CLUSTER);
    for (var part : settings.list(ServerSetting.INITIAL_CLUSTER)) {
      var equals = part.indexOf('=');
      if (equals <= 0) {
        throw new ConfigException(origin + ": \"" + part + "\" is not of the form name=url");
      }
      var member = part.substring(0, equals).strip();
      var url = ListenUrl.parsePeer(part.substring(equals + 1).strip(), origin);
      var owner = owners.put(url.place(), member);
      if (owner != null) {
        throw new ConfigException(
            "%s has duplicate url %s, of %s and of %s: each member needs an address of its own"
                .formatted(origin, url, owner, member));
      }
      members.computeIfAbsent(member, _ -> new ArrayList<>()).add(url.toString());
    }
    if (members.isEmpty()) {
      return Map.of(name, advertised);
    }
    var own = members.get(name);
    if (own == null) {
      throw new ConfigException(
          origin + " does not name this member, \"" + name + "\"; it names " + members.keySet());
    }
    if (!settings.given(ServerSetting.INITIAL_ADVERTISE_PEER_URLS)) {
      checkOwnName(origin, name, own, listen, owners);
    } else if (!places(own).equals(places(advertised))) {
      throw new ConfigException(
          "%s says that %s is at %s, --initial-advertise-peer-urls says %s"
              .formatted(origin, name, own, advertised));
    }
    return members;
  }

  /// Detects two nodes with the same name, which would start as the same member. Without an
  /// advertised peer URL, it compares the listen addresses of this node.
  private static void checkOwnName(
      String origin,
      String name,
      List<String> own,
      List<ListenUrl> listen,
      Map<String, String> owners) {
    var listens = listen.stream().map(ListenUrl::place).collect(Collectors.toSet());
    if (own.size() > 1 && !listens.containsAll(places(own))) {
      throw new ConfigException(
          "%s gives the name %s to %s. Give each member a name of its own; if this is one member with several addresses, repeat them in --initial-advertise-peer-urls"
              .formatted(origin, name, String.join(" and ", own)));
    }
    for (var url : listen) {
      var owner = owners.get(url.place());
      if (owner != null && !owner.equals(name) && Collections.disjoint(listens, places(own))) {
        throw new ConfigException(
            "this member is named %s, but listens at %s, which is the address of %s in %s"
                .formatted(name, url, owner, origin));
      }
    }
  }

  private static Set<String> places(List<String> urls) {
    return urls.stream().map(NetworkUrl::placeOf).collect(Collectors.toSet());
  }

  /// How clients that send no request header select a keyspace.
  ///
  /// @param domain host names below it select a keyspace; empty: none do
  /// @param listen addresses that select a keyspace
  /// @param placement which members have the replicas
  /// @param deadlocks what happens to transactions that wait for each other's locks
  /// @param closeNew whether new keyspaces are closed while the default one has authentication
  /// @param exclusivePorts whether each address in `listen` refuses all other keyspaces
  public record KeyspaceOptions(
      String domain,
      List<Address> listen,
      PlacementOptions placement,
      DeadlockRule deadlocks,
      boolean closeNew,
      boolean exclusivePorts) {
    private static final Pattern DOMAIN =
        Pattern.compile("[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*");

    /// A listen address of a keyspace.
    public record Address(String keyspace, ListenUrl url) {}

    public KeyspaceOptions {
      listen = List.copyOf(listen);
    }

    public KeyspaceOptions(
        String domain, List<Address> listen, PlacementOptions placement, DeadlockRule deadlocks) {
      this(domain, listen, placement, deadlocks, false, false);
    }

    static KeyspaceOptions of(ServerSettings settings) {
      var domain = settings.text(ServerSetting.KEYSPACE_DOMAIN).toLowerCase(Locale.ROOT);
      if (!domain.isEmpty() && !DOMAIN.matcher(domain).matches()) {
        throw new ConfigException(
            settings.origin(ServerSetting.KEYSPACE_DOMAIN)
                + ": \""
                + domain
                + "\" is not a domain such as kv.example.com");
      }
      var origin = settings.origin(ServerSetting.KEYSPACE_LISTEN);
      var listen = new ArrayList<Address>();
      for (var part : settings.list(ServerSetting.KEYSPACE_LISTEN)) {
        int equals = part.indexOf('=');
        var name = equals < 0 ? "" : part.substring(0, equals).strip();
        if (!KeyspaceDescriptor.isValidName(name)) {
          throw new ConfigException(
              "%s: \"%s\" is not of the form NAME=http://host:port, with the name of a keyspace"
                  .formatted(origin, part));
        }
        listen.add(new Address(name, ListenUrl.parse(part.substring(equals + 1), origin)));
      }
      return new KeyspaceOptions(
          domain,
          listen,
          PlacementOptions.of(settings),
          deadlocks(settings),
          settings.flag(ServerSetting.CLOSE_NEW_KEYSPACES),
          settings.flag(ServerSetting.KEYSPACE_LISTEN_EXCLUSIVE));
    }

    private static DeadlockRule deadlocks(ServerSettings settings) {
      return switch (settings.text(ServerSetting.DEADLOCKS)) {
        case "prevent" -> DeadlockRule.PREVENT;
        case "detect" -> DeadlockRule.DETECT;
        default ->
            throw new ConfigException(
                settings.origin(ServerSetting.DEADLOCKS) + " must be prevent or detect");
      };
    }

    List<ListenUrl> urls() {
      return listen.stream().map(Address::url).toList();
    }
  }
}
