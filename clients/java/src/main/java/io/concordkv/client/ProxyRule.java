package io.concordkv.client;

import io.grpc.HttpConnectProxiedSocketAddress;
import io.grpc.netty.NettyChannelBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/// The HTTP proxy of the connections of a client. It is immutable, and its text has no password.
public final class ProxyRule {
  /// The variable `CONCORD_PROXY` decides. Without it, the proxy settings of the JVM apply.
  public static final ProxyRule DEFAULT = new ProxyRule(null);

  private static final ProxyRule NONE = new ProxyRule(null);
  private static final String VARIABLE = "CONCORD_PROXY";
  private static final int DEFAULT_PORT = 80;

  private final @Nullable URI url;

  private ProxyRule(@Nullable URI url) {
    this.url = url;
  }

  /// Parses `none`, or `http://host:port` with an optional `user:password@`. An empty text means
  /// [#DEFAULT].
  ///
  /// @throws IllegalArgumentException for other texts
  public static ProxyRule parse(String text) {
    return parse("the proxy", text.strip());
  }

  private static ProxyRule parse(String origin, String text) {
    // A server accepts `off` for the setting of etcd that has the name of the variable.
    if (text.isEmpty() || text.equalsIgnoreCase("none") || text.equalsIgnoreCase("off")) {
      return text.isEmpty() ? DEFAULT : NONE;
    }
    var advice = origin + " must be `none` or have the form http://host:port";
    try {
      var url = new URI(text.contains("://") ? text : "http://" + text);
      if ("http".equalsIgnoreCase(url.getScheme())
          && url.getHost() != null
          && url.getPort() != 0
          && url.getPort() < 65_536
          && url.getPath().length() <= 1) {
        return new ProxyRule(url);
      }
      throw new IllegalArgumentException(advice);
    } catch (URISyntaxException hasThePassword) {
      throw new IllegalArgumentException(advice);
    }
  }

  /// This rule, or that of the variable in place of [#DEFAULT].
  public ProxyRule orVariable() {
    var variable = System.getenv(VARIABLE);
    return equals(DEFAULT) && variable != null ? parse(VARIABLE, variable.strip()) : this;
  }

  /// Makes the connections of `channel` follow this rule.
  public void applyTo(NettyChannelBuilder channel) {
    if (!equals(DEFAULT)) {
      channel.proxyDetector(this::route);
    }
  }

  private @Nullable HttpConnectProxiedSocketAddress route(SocketAddress target)
      throws UnknownHostException {
    if (url == null || !(target instanceof InetSocketAddress member)) {
      return null;
    }
    var route =
        HttpConnectProxiedSocketAddress.newBuilder()
            .setTargetAddress(member)
            .setProxyAddress(
                new InetSocketAddress(InetAddress.getByName(url.getHost()), port(url)));
    if (url.getUserInfo() != null) {
      var login = url.getUserInfo().split(":", 2);
      route.setUsername(login[0]).setPassword(login.length > 1 ? login[1] : "");
    }
    return route.build();
  }

  private static int port(URI url) {
    return url.getPort() < 0 ? DEFAULT_PORT : url.getPort();
  }

  /// Returns the reason for a failed connection, with the proxy if there is one.
  public String explain(String reason) {
    return url == null ? reason : reason + " (through the proxy " + this + ")";
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return this == other
        || (other instanceof ProxyRule rule && url != null && url.equals(rule.url));
  }

  @Override
  public int hashCode() {
    return url == null ? 0 : url.hashCode();
  }

  @Override
  public String toString() {
    if (url == null) {
      return equals(NONE) ? "none" : "";
    }
    return "http://" + url.getHost() + ":" + port(url);
  }
}
