package io.concordkv.member.options;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.edge.audit.AuditRules;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.DefaultHost;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.server.ServerConfig;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The complete and validated options of one server: its identity, its addresses, and one record
/// for each subject.
///
/// @param peerWire transport protocol between members
/// @param initialCluster peer URLs of the initial members by name, in the given order
/// @param joining whether the cluster already exists; ignored once there is data
/// @param listenHttp addresses for HTTP without gRPC; may be empty
/// @param listenGateway those of them that serve the gateway, too
/// @param labels labels of this member for the placement of replicas
/// @param node settings of the node
/// @param server settings for serving clients, without addresses and certificates
/// @param clientTls TLS of the addresses for clients
/// @param peerTls TLS between members
/// @param start options that matter only while the member starts
/// @param audit the options of the audit log, or null if there is none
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
    List<ListenUrl> listenHttp,
    List<ListenUrl> listenGateway,
    SortedMap<String, String> labels,
    NodeConfig node,
    ServerConfig server,
    RequestOptions requests,
    LogOptions logging,
    TlsOptions clientTls,
    TlsOptions peerTls,
    StartOptions start,
    @Nullable AuditRules audit,
    KeyspaceOptions keyspaces) {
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
        listenHttp,
        settings.given(ServerSetting.LISTEN_CLIENT_HTTP_URLS)
            ? urls(settings, ServerSetting.LISTEN_CLIENT_HTTP_URLS)
            : List.of(),
        PlacementSettings.labels(settings),
        NodeSettings.of(settings),
        ServingSettings.of(settings),
        RequestOptions.of(settings),
        LogOptions.of(settings),
        clientTls,
        peerTls,
        StartOptions.of(settings),
        AuditSettings.of(settings),
        keyspaces);
  }

  private static List<ListenUrl> listenHttp(ServerSettings settings) {
    return Stream.of(ServerSetting.LISTEN_METRICS_URLS, ServerSetting.LISTEN_CLIENT_HTTP_URLS)
        .filter(settings::given)
        .flatMap(setting -> urls(settings, setting).stream())
        .distinct()
        .toList();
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
}
