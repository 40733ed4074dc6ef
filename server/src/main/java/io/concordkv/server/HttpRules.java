package io.concordkv.server;

import io.concordkv.edge.metrics.MemberMetrics;
import io.concordkv.server.http.BrowserRules;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/// Rules for HTTP requests.
///
/// @param origins web pages of these origins may call the gateway and read responses; `*` admits
///   all pages, at the paths of etcd only
/// @param hosts accepted values of the header `Host` on connections without TLS; empty or `*`: all
/// @param gateway whether the JSON gateway is served
/// @param profiling whether `/debug/pprof` explains how to profile this server
/// @param extensiveMetrics whether `/metrics` has the duration of calls
/// @param metrics measurements of the node, for `/metrics`
/// @param listen additional addresses for HTTP clients, with the gateway; may be empty
/// @param console whether the web console is served beside the gateway
/// @param ownHosts the hosts in the advertised client URLs of this member, in lower case. The
///   cluster learns them only when it has a quorum
public record HttpRules(
    List<String> origins,
    List<String> hosts,
    boolean gateway,
    boolean profiling,
    boolean extensiveMetrics,
    MemberMetrics metrics,
    List<ListenAddress> listen,
    boolean console,
    Set<String> ownHosts) {
  public static final HttpRules DEFAULT =
      new HttpRules(
          List.of(),
          List.of(),
          true,
          false,
          false,
          new MemberMetrics(),
          List.of(),
          false,
          Set.of());

  public HttpRules {
    origins = List.copyOf(origins);
    hosts = List.copyOf(hosts);
    listen = List.copyOf(listen);
    ownHosts = Set.copyOf(ownHosts);
  }

  public HttpRules withListen(List<ListenAddress> listen) {
    return new HttpRules(
        origins, hosts, gateway, profiling, extensiveMetrics, metrics, listen, console, ownHosts);
  }

  /// @param members the hosts in the client URLs that the cluster knows
  BrowserRules browsers(String domain, Supplier<Set<String>> members) {
    return new BrowserRules(
        origins, hosts, domain, host -> ownHosts.contains(host) || members.get().contains(host));
  }
}
