package io.concordkv.server.http;

import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.NetUtil;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides which web pages may call the gateway.
///
/// Browsers send simple POSTs and WebSockets of any page without asking, and only hide the
/// response. So a request with `Origin` runs only in these cases:
/// 1. `origins` names its origin.
/// 2. `origins` permits all, and the path is one of etcd.
/// 3. The page came from this server. Without TLS, the host must be a known one: the owner of any
///    other name can point it at this server after the page has loaded (DNS rebinding).
///
/// @param origins the setting `--cors`, where `*` permits all. `none` is the origin of no page
/// @param hosts accepted values of the header `Host` on connections without TLS; empty or `*`: all
/// @param domain the domain of host names that select a keyspace; may be empty
/// @param advertised whether a host, in lower case, is in the client URL of a member
public record BrowserRules(
    List<String> origins, List<String> hosts, String domain, Predicate<String> advertised) {
  private static final String ANY = "*";

  /// Whether a request without TLS may have this host.
  boolean permitsHost(String host) {
    return isAll(hosts) || isListed(host);
  }

  /// Returns the value of `Access-Control-Allow-Origin` for a request from `origin`, or an empty
  /// text if that is not allowed.
  ///
  /// @param ofEtcd whether etcd has the path of the request, too
  String allowedOrigin(String origin, boolean ofEtcd) {
    if (ofEtcd && origins.contains(ANY)) {
      return ANY;
    }
    var wanted = canonical(origin);
    return origins.stream().map(BrowserRules::canonical).anyMatch(wanted::equals) ? origin : "";
  }

  /// Returns the value of `Access-Control-Allow-Headers`: etcd's headers, and those that the page
  /// asks for. With `--cors=*`, any page may ask, so it gets no header that selects a keyspace.
  ///
  /// @param allowedOrigin the result of [#allowedOrigin]
  /// @param requested the value of `Access-Control-Request-Headers`
  static String allowedHeaders(String allowedOrigin, String requested) {
    var asked =
        Stream.of(requested.toLowerCase(Locale.ROOT).split(",", -1))
            .map(String::strip)
            .filter(name -> name.matches("[0-9a-z_.-]+"))
            .filter(name -> !allowedOrigin.equals(ANY) || !name.endsWith(KeyspaceSelector.HEADER));
    return Stream.concat(Stream.of("accept", "content-type", "authorization"), asked)
        .distinct()
        .collect(Collectors.joining(", "));
  }

  /// Checks a call of the gateway that has no [#allowedOrigin]. Returns null if it may run.
  ///
  /// @param host the name in the header `Host`
  @Nullable HttpAnswer refusal(HttpHeaders headers, String host, boolean secure) {
    var sent = headers.get(HttpHeaderNames.ORIGIN);
    if (sent == null) {
      return null;
    }
    var origin = canonical(sent);
    // Browsers name the site only with TLS and on loopback, and not always for WebSockets.
    var site = headers.get("Sec-Fetch-Site");
    var authority = headers.get(HttpHeaderNames.HOST, "");
    boolean own =
        site != null
            ? site.equals("same-origin")
            : origin.equals(canonical("https://" + authority))
                || (!secure && origin.equals(canonical("http://" + authority)));
    if (!own || origin.equals("null")) {
      return HttpAnswer.error(403, "add the origin of this page to --cors");
    }
    boolean securedByProxy = site != null && origin.startsWith("https:");
    return secure || securedByProxy || isKnown(host)
        ? null
        : HttpAnswer.error(
            403,
            "this member does not know the host name of this page:"
                + " open it by its IP address, use TLS, or add its origin to --cors");
  }

  private boolean isKnown(String host) {
    var name = host.toLowerCase(Locale.ROOT);
    name = name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    return NetUtil.isValidIpV4Address(name)
        || NetUtil.isValidIpV6Address(name)
        || name.equals("localhost")
        || advertised.test(name)
        || (!domain.isEmpty() && name.endsWith("." + domain.toLowerCase(Locale.ROOT)))
        || (!name.equals(ANY) && isListed(name));
  }

  private boolean isListed(String host) {
    return hosts.stream().anyMatch(host::equalsIgnoreCase);
  }

  private static boolean isAll(List<String> permitted) {
    return permitted.isEmpty() || permitted.contains(ANY);
  }

  /// An origin as browsers send it: in lower case, without a default port or a final slash.
  private static String canonical(String origin) {
    var text = origin.toLowerCase(Locale.ROOT);
    text = text.endsWith("/") ? text.substring(0, text.length() - 1) : text;
    var port = text.startsWith("https:") ? ":443" : ":80";
    return text.endsWith(port) ? text.substring(0, text.length() - port.length()) : text;
  }
}
