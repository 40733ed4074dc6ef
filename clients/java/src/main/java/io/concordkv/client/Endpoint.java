package io.concordkv.client;

import java.util.Locale;

/// The client address of a member.
///
/// @param host without brackets; an IPv6 zone follows `%`. For a Unix socket, its path
/// @param port 0 for a Unix socket
/// @param text original text of the user, for messages
public record Endpoint(String host, int port, String text) {
  private static final int DEFAULT_PORT = 2379;

  /// Parses `host`, `host:port` or `[::1]:port`, each also with the prefix `http://` or `https://`,
  /// and `unix://PATH` or `unixs://PATH`. User names and paths behind a host are ignored, as in
  /// etcdctl. Any host name is accepted, even with underscores.
  ///
  /// @throws IllegalArgumentException if the host is missing or the port is invalid
  public static Endpoint parse(String given) {
    // Errors and logs show the text, so it must not have a password.
    var text =
        scheme(given).startsWith("unix") ? given : given.replaceFirst("^([^/]*://)?[^/?#]*@", "$1");
    var url = text.strip();
    int mark = url.indexOf("://");
    var scheme = scheme(url);
    switch (scheme) {
      case "", "http", "https" -> {}
      case "unix", "unixs" -> {
        var path = url.substring(mark + 3);
        if (path.isEmpty()) {
          throw new IllegalArgumentException("endpoint \"" + text + "\" names no socket file");
        }
        return new Endpoint(path, 0, text);
      }
      default ->
          throw new IllegalArgumentException(
              "endpoint \"" + text + "\" does not begin with http:// or https://");
    }
    var place = url.substring(mark < 0 ? 0 : mark + 3).replaceFirst("[/?#].*", "");
    int colon = place.lastIndexOf(':');
    boolean bare = !place.startsWith("[") && place.indexOf(':') < colon;
    boolean portGiven = colon > place.lastIndexOf(']') && !bare;
    var host = portGiven ? place.substring(0, colon) : place;
    if (host.startsWith("[") && host.endsWith("]") && host.contains(":")) {
      host = host.substring(1, host.length() - 1).replace("%25", "%");
    }
    if (host.isEmpty() || !host.chars().allMatch(Endpoint::inHost)) {
      throw new IllegalArgumentException("endpoint \"" + text + "\" is not of the form host:port");
    }
    return new Endpoint(
        host, portGiven ? port(text, place.substring(colon + 1)) : DEFAULT_PORT, text);
  }

  private static String scheme(String url) {
    return url.strip()
        .substring(0, Math.max(0, url.strip().indexOf("://")))
        .toLowerCase(Locale.ROOT);
  }

  /// Whether the endpoint is a Unix socket.
  boolean unix() {
    return scheme(text).startsWith("unix");
  }

  /// Whether connections use TLS.
  ///
  /// @param preferred the response for an endpoint without a scheme
  boolean secure(boolean preferred) {
    return switch (scheme(text)) {
      case "https", "unixs" -> true;
      case "http", "unix" -> false;
      default -> preferred;
    };
  }

  private static boolean inHost(int c) {
    return c > ' ' && !Character.isWhitespace(c) && "\"'\\<>[]{}|^`,;".indexOf(c) < 0;
  }

  private static int port(String text, String digits) {
    if (digits.matches("0*[0-9]{1,5}")) {
      int port = Integer.parseInt(digits);
      if (port > 0 && port < 65536) {
        return port;
      }
    }
    throw new IllegalArgumentException("endpoint \"" + text + "\" has no valid port");
  }

  @Override
  public String toString() {
    return text;
  }
}
