package io.concordkv.plugins.oidc;

import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.concordkv.plugin.PluginSettings;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/// Fetches the public keys of a provider, which its discovery document names, or reads them from a
/// file.
final class ProviderKeys {
  private static final int TIMEOUT_MILLIS = 5000;
  private static final int MAX_BYTES = 256 << 10;

  private final PluginSettings settings;
  private final String issuer;
  private final URL discovery;
  private final DefaultResourceRetriever http;

  private ProviderKeys(PluginSettings settings, String issuer) {
    this.settings = settings;
    this.issuer = issuer;
    discovery =
        url(
            "the setting issuer",
            issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration");
    http =
        new DefaultResourceRetriever(
            TIMEOUT_MILLIS,
            TIMEOUT_MILLIS,
            MAX_BYTES,
            true,
            settings.trusting("ca-file").getSocketFactory());
    readToken();
  }

  /// Checks the settings. The result reads their files again for each call; one thread calls it at
  /// a time.
  static Callable<JWKSet> of(PluginSettings settings, String issuer) {
    if (settings.text("keys-file", "").isEmpty()) {
      return new ProviderKeys(settings, issuer)::fetch;
    }
    var _ = readKeys(settings);
    return () -> readKeys(settings);
  }

  private static JWKSet readKeys(PluginSettings settings) {
    try {
      return JWKSet.parse(read(settings, "keys-file"));
    } catch (ParseException e) {
      throw new IllegalArgumentException(
          "the setting keys-file must name a JSON Web Key Set, as the provider's jwks_uri returns it",
          e);
    }
  }

  private void readToken() {
    if (!settings.text("token-file", "").isEmpty()) {
      var token = read(settings, "token-file");
      if (token.lines().count() > 1) {
        throw new IllegalArgumentException("the setting token-file must name a file with one line");
      }
      http.setHeaders(Map.of("Authorization", List.of("Bearer " + token)));
    }
  }

  private static String read(PluginSettings settings, String name) {
    try {
      return Files.readString(Path.of(settings.required(name))).replace("\uFEFF", "").strip();
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "cannot read the file of the setting " + name + ": " + e, e);
    }
  }

  private JWKSet fetch() throws IOException, ParseException {
    readToken();
    var document = get(discovery);
    if (!issuer.equals(document.get("issuer"))) {
      throw new IOException(
          "the provider calls itself " + document.get("issuer") + ": correct the setting issuer");
    }
    return JWKSet.parse(
        get(url("jwks_uri of the provider", String.valueOf(document.get("jwks_uri")))));
  }

  private Map<String, Object> get(URL url) throws IOException {
    try {
      return JSONObjectUtils.parse(http.retrieveResource(url).getContent());
    } catch (ParseException e) {
      throw new IOException(url + " is not a JSON object", e);
    } catch (IOException e) {
      throw String.valueOf(e.getMessage()).matches(".* 40[13]\\b.*")
          ? new IOException(
              e.getMessage() + ": the provider needs a valid token-file; or use keys-file", e)
          : e;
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
