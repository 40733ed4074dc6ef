package io.concordkv.plugins.webhook;

import io.concordkv.plugin.ChangeSink;
import io.concordkv.plugin.ChangeSinkFactory;
import io.concordkv.plugin.PluginSettings;
import java.net.URI;
import java.util.Base64;

/// Checks the settings `url`, `secret` and `ca-file`.
public final class WebhookSinkFactory implements ChangeSinkFactory {
  private static final int MIN_SECRET_BYTES = 24;

  @Override
  public ChangeSink create(PluginSettings settings) {
    settings.allowOnly("url", "secret", "ca-file");
    return new WebhookSink(
        request(settings.required("url").strip()),
        secret(settings.required("secret").strip()),
        settings.trusting("ca-file"));
  }

  private static java.net.http.HttpRequest.Builder request(String url) {
    try {
      var uri = URI.create(url);
      if (uri.getUserInfo() == null) {
        return java.net.http.HttpRequest.newBuilder(uri);
      }
    } catch (IllegalArgumentException wrong) {
      // Its message has the URL, which may contain a token.
    }
    throw new IllegalArgumentException(
        "the setting url must be http://HOST/PATH or https://HOST/PATH, without a user");
  }

  private static byte[] secret(String text) {
    try {
      var secret = Base64.getDecoder().decode(text.replaceFirst("^whsec_", ""));
      if (secret.length >= MIN_SECRET_BYTES) {
        return secret;
      }
    } catch (IllegalArgumentException wrong) {
      // Its message has a part of the secret.
    }
    throw new IllegalArgumentException(
        "the setting secret needs at least 24 bytes in Base64; `openssl rand -base64 32` makes one");
  }
}
