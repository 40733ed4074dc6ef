package io.concordkv.plugins.oidc;

import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jose.util.Resource;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.text.ParseException;
import java.util.List;
import javax.net.ssl.SSLContext;

/// Fetches the public keys of a provider, which its discovery document names.
final class ProviderKeys {
  private static final int TIMEOUT_MILLIS = 5000;
  private static final int MAX_BYTES = 256 << 10;

  /// At most two fetches happen in this time, however many tokens name unknown keys.
  private static final long PAUSE_MILLIS = 5000;

  /// Time for which fetched keys stay valid while the provider is down.
  private static final long OUTAGE_MILLIS = 3_600_000;

  private final String issuer;
  private final DefaultResourceRetriever http;

  private ProviderKeys(String issuer, SSLContext tls) {
    this.issuer = issuer;
    http =
        new DefaultResourceRetriever(
            TIMEOUT_MILLIS, TIMEOUT_MILLIS, MAX_BYTES, true, tls.getSocketFactory());
  }

  /// Returns a cache of the keys. The first login fills it.
  static JWKSource<SecurityContext> of(String issuer, SSLContext tls) {
    var discovery =
        url(
            "the setting issuer",
            issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration");
    return JWKSourceBuilder.<SecurityContext>create(discovery, new ProviderKeys(issuer, tls)::fetch)
        .refreshAheadCache(false)
        .rateLimited(PAUSE_MILLIS)
        .outageTolerant(OUTAGE_MILLIS)
        .build();
  }

  private Resource fetch(URL discovery) throws IOException {
    try {
      var document = JSONObjectUtils.parse(http.retrieveResource(discovery).getContent());
      if (!issuer.equals(document.get("issuer"))) {
        throw new IOException(
            "the provider calls itself " + document.get("issuer") + ": correct the setting issuer");
      }
      return http.retrieveResource(
          url("jwks_uri of the provider", String.valueOf(document.get("jwks_uri"))));
    } catch (ParseException e) {
      throw new IOException(discovery + " is no JSON object", e);
    }
  }

  private static URL url(String origin, String text) {
    try {
      var url = URI.create(text).toURL();
      boolean local = List.of("localhost", "127.0.0.1", "[::1]").contains(url.getHost());
      if (url.getProtocol().equals("https") || (local && url.getProtocol().equals("http"))) {
        return url;
      }
    } catch (IOException | IllegalArgumentException e) {
      // reported below
    }
    throw new IllegalArgumentException(origin + " must be a URL that begins with https://");
  }
}
