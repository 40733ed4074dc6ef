package io.concordkv.edge.keyspace;

import io.concordkv.base.text.NetworkUrl;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Changes the client URLs of members so that they lead to the keyspace of a call. Clients connect
/// to these URLs later.
///
/// | selection of the call | result |
/// |---|---|
/// | request header | the same URLs: the client sends the header everywhere |
/// | host name | `NAME.` before a host below the domain, otherwise `NAME.DOMAIN` |
/// | listen address | the address that the client called: those of other nodes are not known |
public final class KeyspaceUrls {
  private final String domain;

  /// @param domain the domain of host names that select a keyspace, or empty if there is none
  public KeyspaceUrls(String domain) {
    this.domain = domain.toLowerCase(Locale.ROOT);
  }

  /// @param address the host and port that selected the keyspace, or null if the request header did
  public List<String> of(List<String> urls, String keyspace, @Nullable String address) {
    if (address == null) {
      return urls;
    }
    boolean byHost = !domain.isEmpty() && KeyspaceSelector.hostOf(address).endsWith("." + domain);
    return urls.stream()
        .filter(url -> NetworkUrl.schemeOf(url).startsWith("http"))
        .map(NetworkUrl::parse)
        .map(url -> byHost ? below(url, keyspace) : url.scheme() + "://" + address)
        .distinct()
        .toList();
  }

  private String below(NetworkUrl url, String keyspace) {
    var host = url.host().toLowerCase(Locale.ROOT);
    var rest = host.endsWith("." + domain) ? host : domain;
    return new NetworkUrl(url.scheme(), keyspace + "." + rest, url.port(), "").toString();
  }
}
