package io.concordkv.member.options;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.member.config.ConfigException;

/// A listen or advertised address such as `http://127.0.0.1:2379`.
///
/// @param scheme `http`, `https`, `unix` or `unixs`
/// @param host the path for a Unix socket
/// @param port [NetworkUrl#NO_PORT] for a Unix socket
public record ListenUrl(String scheme, String host, int port) {

  static ListenUrl parse(String text, String origin) {
    var scheme = NetworkUrl.schemeOf(text);
    switch (scheme) {
      case "http", "https" -> {}
      case "unix", "unixs" -> {
        var path = text.strip().substring(scheme.length() + "://".length());
        if (path.isEmpty()) {
          throw new ConfigException(origin + ": \"" + text + "\" names no file for the socket");
        }
        return new ListenUrl(scheme, path, NetworkUrl.NO_PORT);
      }
      default ->
          throw new ConfigException(
              origin + ": \"" + text + "\" does not begin with http:// (as http://127.0.0.1:2379)");
    }
    NetworkUrl url;
    try {
      url = NetworkUrl.parse(text);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          "%s: \"%s\" %s; write it as http://127.0.0.1:2379"
              .formatted(origin, text, e.getMessage()));
    }
    if (url.port() == NetworkUrl.NO_PORT) {
      throw new ConfigException(origin + ": \"" + text + "\" is not of the form http://host:port");
    }
    if (url.path().startsWith("/") && !url.path().equals("/")) {
      throw new ConfigException(origin + ": \"" + text + "\" must not have a path");
    }
    return new ListenUrl(scheme, url.host(), url.port());
  }

  /// Parses the address of a member, which cannot be a Unix socket.
  static ListenUrl parsePeer(String text, String origin) {
    var url = parse(text, origin);
    if (url.unix()) {
      throw new ConfigException(
          "%s: %s: members connect over TCP only; use http://127.0.0.1:2380"
              .formatted(origin, text));
    }
    return url;
  }

  /// Whether connections need TLS.
  public boolean secure() {
    return scheme.equals("https") || scheme.equals("unixs");
  }

  /// Whether the address is a Unix socket.
  public boolean unix() {
    return scheme.startsWith("unix");
  }

  ListenUrl withHost(String other) {
    return new ListenUrl(scheme, other, port);
  }

  boolean everywhere() {
    return !unix() && url().isWildcard();
  }

  /// Whether the address is a loopback address.
  boolean isLocal() {
    return unix()
        || host.equalsIgnoreCase("localhost")
        || place().startsWith("127.")
        || place().startsWith("0:0:0:0:0:0:0:1 ");
  }

  /// A normalized form, equal for URLs of the same address.
  String place() {
    return unix() ? "unix " + host : url().place();
  }

  private NetworkUrl url() {
    return new NetworkUrl(scheme, host, port, "");
  }

  @Override
  public String toString() {
    return unix() ? scheme + "://" + host : url().toString();
  }
}
