package io.concordkv.server;

import io.concordkv.server.metrics.MemberMetrics;
import java.util.List;
import java.util.Locale;

/// Rules for HTTP requests.
///
/// @param origins web pages of these origins may call the gateway and read responses; empty or `*`:
///   all pages
/// @param hosts accepted values of the header `Host` on connections without TLS; empty or `*`: all
/// @param gateway whether the JSON gateway is served
/// @param profiling whether `/debug/pprof` explains how to profile this server
/// @param extensiveMetrics whether `/metrics` has the duration of calls
/// @param metrics measurements of the node, for `/metrics`
/// @param listen additional addresses for HTTP clients, with the gateway; may be empty
public record HttpRules(
    List<String> origins,
    List<String> hosts,
    boolean gateway,
    boolean profiling,
    boolean extensiveMetrics,
    MemberMetrics metrics,
    List<ListenAddress> listen) {
  public static final HttpRules DEFAULT =
      new HttpRules(List.of(), List.of(), true, false, false, new MemberMetrics(), List.of());
  private static final String ANY = "*";

  public HttpRules {
    origins = List.copyOf(origins);
    hosts = List.copyOf(hosts);
    listen = List.copyOf(listen);
  }

  public HttpRules withListen(List<ListenAddress> listen) {
    return new HttpRules(origins, hosts, gateway, profiling, extensiveMetrics, metrics, listen);
  }

  private static boolean permits(List<String> permitted, String value) {
    return permitted.isEmpty()
        || permitted.contains(ANY)
        || permitted.stream().anyMatch(value::equalsIgnoreCase);
  }

  /// Returns the value of `Access-Control-Allow-Origin` for a request from `origin`; empty: none.
  String allowedOrigin(String origin) {
    if (permits(origins, ANY)) {
      return ANY;
    }
    var wanted = canonical(origin);
    return origins.stream().map(HttpRules::canonical).anyMatch(wanted::equals) ? origin : "";
  }

  /// An origin as browsers send it: in lower case, without a default port or a final slash.
  private static String canonical(String origin) {
    var text = origin.toLowerCase(Locale.ROOT);
    text = text.endsWith("/") ? text.substring(0, text.length() - 1) : text;
    var port = text.startsWith("https:") ? ":443" : ":80";
    return text.endsWith(port) ? text.substring(0, text.length() - port.length()) : text;
  }

  boolean permitsHost(String host) {
    return permits(hosts, host);
  }
}
