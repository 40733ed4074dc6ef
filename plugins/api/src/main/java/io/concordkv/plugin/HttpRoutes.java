package io.concordkv.plugin;

import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Chooses the proxy of each outgoing HTTP connection. It is immutable. Since version 3 of the API.
///
/// The variables `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY` decide, with the meaning that they have
/// in Go. Without both proxy variables, a connection takes the default route of its library.
public final class HttpRoutes {
  private final Variable http;
  private final Variable https;
  private final NoProxyList exempt;
  private final @Nullable ProxyServer libraryProxy;
  private final Predicate<URI> usesLibraryProxy;

  /// A proxy variable. If its value is unusable, it has a problem instead of a server.
  private record Variable(String name, @Nullable ProxyServer server, String problem) {
    static Variable read(Map<String, String> environment, String upperCase) {
      var name = spelling(environment, upperCase);
      var url = environment.getOrDefault(name, "").strip();
      try {
        return new Variable(name, url.isEmpty() ? null : ProxyServer.parse(url, name), "");
      } catch (IllegalArgumentException unusable) {
        return new Variable(name, null, String.valueOf(unusable.getMessage()));
      }
    }

    boolean isSet() {
      return server != null || !problem.isEmpty();
    }
  }

  private HttpRoutes(Map<String, String> environment) {
    http = Variable.read(environment, "HTTP_PROXY");
    https = Variable.read(environment, "HTTPS_PROXY");
    exempt = new NoProxyList(environment.getOrDefault(spelling(environment, "NO_PROXY"), ""));
    libraryProxy = null;
    usesLibraryProxy = target -> false;
    if (https.server != null) {
      https.server.allowLoginForTunnels();
    }
  }

  private HttpRoutes(HttpRoutes routes, ProxyServer proxy, Predicate<URI> applies) {
    http = routes.http;
    https = routes.https;
    exempt = routes.exempt;
    libraryProxy = proxy;
    usesLibraryProxy = applies;
    proxy.allowLoginForTunnels();
  }

  /// Reads the proxy variables. Call it before the first use of an HTTP client of the JDK, which
  /// decides only once whether it may send a password to a proxy.
  ///
  /// @param environment usually [System#getenv()]
  public static HttpRoutes of(Map<String, String> environment) {
    return new HttpRoutes(environment);
  }

  /// Returns these routes for a library that finds a proxy by rules of its own. If the variables do
  /// not decide, that proxy takes precedence over the JVM's proxy properties.
  ///
  /// @param url the proxy, as `http://USER:PASSWORD@HOST:PORT`
  /// @param origin the settings that name the proxy, for error messages
  /// @param applies selects the targets of the proxy
  /// @throws IllegalArgumentException if the URL is invalid
  public HttpRoutes withLibraryProxy(String url, String origin, Predicate<URI> applies) {
    return new HttpRoutes(this, ProxyServer.parse(url, origin), applies);
  }

  /// True if `HTTP_PROXY` or `HTTPS_PROXY` is set.
  public boolean followsVariables() {
    return http.isSet() || https.isSet();
  }

  /// Returns the route to an `http` or `https` URL. It resolves no name.
  ///
  /// @throws IllegalArgumentException if the variable for this target has no usable proxy
  public HttpRoute to(URI target) {
    var address = HostAndPort.of(target);
    var variable = "https".equalsIgnoreCase(target.getScheme()) ? https : http;
    boolean proxied = variable.isSet() && !exempt.contains(address);
    var wanted = proxied ? variable.server : null;
    if (followsVariables()) {
      if (proxied && wanted == null) {
        throw new IllegalArgumentException(
            "%s. To bypass it, add %s to NO_PROXY".formatted(variable.problem, address.host()));
      }
      return new HttpRoute(target, wanted, false);
    }
    var own = usesLibraryProxy.test(target) ? libraryProxy : null;
    var taken = own != null ? own : proxyOfJvm(target);
    return new HttpRoute(target, taken, own == null);
  }

  /// Rejects a host name with an underscore, which [URI] and the JDK's TLS do not support.
  ///
  /// @param subject the start of the message, such as `the setting url`
  /// @param url a URL, or a host with an optional port. The message shows only the host
  /// @throws IllegalArgumentException if the host name has an underscore
  public static void rejectUnderscore(String subject, String url) {
    var host =
        url.strip()
            .replaceFirst("^[A-Za-z][A-Za-z0-9+.-]*://", "")
            .replaceFirst("(?s)[/?#].*", "")
            .replaceFirst("(?s).*@", "")
            .replaceFirst("(?s):.*", "");
    if (host.contains("_")) {
      throw new IllegalArgumentException(
          ("%s has an underscore in the host name %s, which Java does not support here."
                  + " Use an alias without an underscore, or the IP address")
              .formatted(subject, host));
    }
  }

  private static @Nullable ProxyServer proxyOfJvm(URI target) {
    var selector = ProxySelector.getDefault();
    List<Proxy> proxies = selector == null ? List.of() : selector.select(target);
    return !proxies.isEmpty()
            && proxies.get(0).type() == Proxy.Type.HTTP
            && proxies.get(0).address() instanceof InetSocketAddress address
        ? new ProxyServer(
            new HostAndPort(address.getHostString(), address.getPort()),
            null,
            "the JVM's proxy properties")
        : null;
  }

  /// The name in upper case takes precedence, unless its value is empty.
  private static String spelling(Map<String, String> environment, String upperCase) {
    return environment.getOrDefault(upperCase, "").isEmpty()
        ? upperCase.toLowerCase(Locale.ROOT)
        : upperCase;
  }
}
