package io.concordkv.base.text;

import java.net.InetAddress;
import java.util.Locale;

/// Scheme, host and port of a URL such as `http://10.0.0.1:2380`.
///
/// [java.net.URI] finds no host in `http://stack_etcd_1:2380`, because RFC 2396 forbids
/// underscores. Resolvers accept such names, so this class accepts every name without whitespace,
/// quotes and brackets.
///
/// @param scheme in lower case; empty if the text has none
/// @param host as written; an IPv6 address has no brackets, and its zone follows a `%`
/// @param port 0 to 65535, or [#NO_PORT]
/// @param path everything after the port, with its slash; usually empty
public record NetworkUrl(String scheme, String host, int port, String path) {
  public static final int NO_PORT = -1;

  private static final String MARK = "://";
  private static final int MAX_PORT = 65_535;

  /// Parses `scheme://host:port/path`. Only the host is required. User names are ignored.
  ///
  /// @throws IllegalArgumentException with the reason, as the end of a sentence about the URL
  public static NetworkUrl parse(String text) {
    var url = text.strip();
    var scheme = schemeOf(url);
    var rest = scheme.isEmpty() ? url : url.substring(scheme.length() + MARK.length());
    int end = end(rest);
    var authority = rest.substring(rest.lastIndexOf('@', end - 1) + 1, end);
    int colon = portColon(authority);
    var host = plainHost(colon < 0 ? authority : authority.substring(0, colon));
    int port = colon < 0 ? NO_PORT : port(authority.substring(colon + 1));
    return new NetworkUrl(scheme, host, port, rest.substring(end));
  }

  /// The part before `://`, in lower case; empty if there is none.
  public static String schemeOf(String text) {
    return text.strip()
        .substring(0, Math.max(0, text.strip().indexOf(MARK)))
        .toLowerCase(Locale.ROOT);
  }

  private static int end(String rest) {
    for (int i = 0; i < rest.length(); i++) {
      if ("/?#".indexOf(rest.charAt(i)) >= 0) {
        return i;
      }
    }
    return rest.length();
  }

  /// The colon before the port. An IPv6 address without brackets has no port.
  private static int portColon(String authority) {
    int colon = authority.lastIndexOf(':');
    boolean bare = !authority.startsWith("[") && authority.indexOf(':') < colon;
    return colon < authority.lastIndexOf(']') || bare ? -1 : colon;
  }

  private static int port(String digits) {
    if (digits.isEmpty() || !digits.chars().allMatch(c -> c >= '0' && c <= '9')) {
      throw new IllegalArgumentException("has no valid port");
    }
    var significant = digits.replaceFirst("^0+(?=.)", "");
    if (significant.length() > 5 || Integer.parseInt(significant) > MAX_PORT) {
      throw new IllegalArgumentException("has a port above " + MAX_PORT);
    }
    return Integer.parseInt(significant);
  }

  private static String plainHost(String host) {
    if (host.isEmpty()) {
      throw new IllegalArgumentException("has no host");
    }
    boolean brackets = host.startsWith("[") && host.endsWith("]");
    var plain = brackets ? host.substring(1, host.length() - 1).replace("%25", "%") : host;
    boolean valid = plain.contains(":") ? isAddress(withoutZone(plain)) : !brackets;
    if (!valid || !isName(plain)) {
      throw new IllegalArgumentException("has no valid host, \"" + host + "\"");
    }
    return plain;
  }

  private static boolean isName(String host) {
    return host.chars()
        .noneMatch(c -> Character.isWhitespace(c) || c < ' ' || "\"'\\<>[]{}|^`,;".indexOf(c) >= 0);
  }

  private static boolean isAddress(String host) {
    try {
      return InetAddress.ofLiteral(host) != null;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static String withoutZone(String host) {
    int percent = host.indexOf('%');
    return percent < 0 ? host : host.substring(0, percent);
  }

  /// Whether a server with this host listens at all addresses of its machine.
  public boolean isWildcard() {
    return isAddress(host) && InetAddress.ofLiteral(host).isAnyLocalAddress();
  }

  /// Host and port in one canonical spelling for all URLs of the same address. Names are not
  /// resolved.
  public String place() {
    var name = withoutZone(host);
    var plain =
        isAddress(name)
            ? InetAddress.ofLiteral(name).getHostAddress() + host.substring(name.length())
            : host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    return plain.toLowerCase(Locale.ROOT) + " " + port;
  }

  /// [#place()] of a URL, or the text itself if it is not a URL.
  public static String placeOf(String url) {
    try {
      return parse(url).place();
    } catch (IllegalArgumentException e) {
      return url;
    }
  }

  /// The URL without its path.
  @Override
  public String toString() {
    var name = host.contains(":") ? "[" + host.replace("%", "%25") + "]" : host;
    return (scheme.isEmpty() ? "" : scheme + "://") + name + (port == NO_PORT ? "" : ":" + port);
  }
}
