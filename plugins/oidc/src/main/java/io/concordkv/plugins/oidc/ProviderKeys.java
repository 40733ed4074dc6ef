package io.concordkv.plugins.oidc;

import com.nimbusds.jose.jwk.JWKSet;
import io.concordkv.plugin.HttpRoutes;
import io.concordkv.plugin.PluginSettings;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.util.List;
import java.util.concurrent.Callable;

/// Fetches the public keys of a provider, which its discovery document names, or reads them from a
/// file.
final class ProviderKeys {
  private final PluginSettings settings;
  private final String issuer;
  private final URI discovery;
  private final ProviderDocuments documents;

  private ProviderKeys(PluginSettings settings, String issuer, HttpRoutes routes) {
    this.settings = settings;
    this.issuer = issuer;
    discovery =
        url(
            "the setting issuer",
            issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration");
    documents = new ProviderDocuments(routes, settings.trusting("ca-file").getSocketFactory());
    var _ = token();
  }

  /// Checks the settings. The result reads their files again for each call; one thread calls it at
  /// a time.
  static Callable<JWKSet> of(PluginSettings settings, String issuer, HttpRoutes routes) {
    if (settings.text("keys-file", "").isEmpty()) {
      return new ProviderKeys(settings, issuer, routes)::fetch;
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

  /// Empty without the setting.
  private String token() {
    var token = settings.text("token-file", "").isEmpty() ? "" : read(settings, "token-file");
    if (token.lines().count() > 1) {
      throw new IllegalArgumentException("the setting token-file must name a file with one line");
    }
    return token;
  }

  private static String read(PluginSettings settings, String name) {
    try {
      return Files.readString(Path.of(settings.required(name))).replace("\uFEFF", "").strip();
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException(
          "cannot read the file of the setting " + name + ": save it as UTF-8", e);
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "cannot read the file of the setting " + name + ": " + e, e);
    }
  }

  private JWKSet fetch() throws IOException, ParseException {
    var token = token();
    var document = documents.get(discovery, token);
    if (!issuer.equals(document.get("issuer"))) {
      throw new IOException(
          "the provider calls itself " + document.get("issuer") + ": correct the setting issuer");
    }
    return JWKSet.parse(
        documents.get(
            url("jwks_uri of the provider", String.valueOf(document.get("jwks_uri"))), token));
  }

  private static URI url(String origin, String text) {
    try {
      var url = URI.create(text).toURL();
      boolean local = List.of("localhost", "127.0.0.1", "[::1]").contains(url.getHost());
      if (url.getProtocol().equals("https") || (local && url.getProtocol().equals("http"))) {
        return URI.create(text);
      }
    } catch (IOException | IllegalArgumentException e) {
      // reported below
    }
    throw new IllegalArgumentException(origin + " must be a URL that begins with https://");
  }
}
