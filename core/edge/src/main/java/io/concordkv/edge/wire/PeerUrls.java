package io.concordkv.edge.wire;

import io.concordkv.base.text.NetworkUrl;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Validates peer URLs of members as etcd does.
public final class PeerUrls {
  private PeerUrls() {}

  /// Returns the first problem, in the words of etcd, or null if the URLs are valid.
  public static @Nullable String problem(List<String> urls) {
    if (urls.isEmpty()) {
      return "no valid URLs given";
    }
    var places = new TreeSet<String>();
    for (var url : urls) {
      var problem = problem(url.strip());
      if (problem != null) {
        return problem;
      }
      if (!places.add(NetworkUrl.placeOf(url))) {
        return "URL is given twice: " + url.strip();
      }
    }
    return null;
  }

  private static @Nullable String problem(String url) {
    return switch (NetworkUrl.schemeOf(url)) {
      case "http", "https" -> {
        try {
          var parsed = NetworkUrl.parse(url);
          if (parsed.port() != NetworkUrl.NO_PORT) {
            yield parsed.path().isEmpty() ? null : "URL must not contain a path: " + url;
          }
        } catch (IllegalArgumentException e) {
          // reported below as a URL without a port
        }
        yield "URL address does not have the form \"host:port\": " + url;
      }
      case "unix", "unixs" -> null;
      default -> "URL scheme must be http, https, unix, or unixs: " + url;
    };
  }

  /// Returns the URLs in the order in which they are stored and hashed.
  public static List<String> sorted(List<String> urls) {
    return urls.stream().map(PeerUrls::stored).sorted().toList();
  }

  private static String stored(String url) {
    return NetworkUrl.schemeOf(url).startsWith("http")
        ? NetworkUrl.parse(url).toString()
        : url.strip();
  }
}
