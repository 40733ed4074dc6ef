package io.concordkv.cli.training;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;

/// The requests of a training run to the HTTP gateway. Without them, a new member loads and links
/// the gateway's classes during its first requests.
final class TrainingRequests {
  private static final int TIMEOUT_MILLIS = 10_000;
  private static final String KEY = "\"key\":\"aHR0cA==\"";
  private static final String PUT = "{" + KEY + ",\"value\":\"dmFsdWU=\"}";

  private final String endpoint;

  /// @param endpoint a URL with the scheme `http`
  TrainingRequests(String endpoint) {
    this.endpoint = endpoint;
  }

  void send() {
    post("kv/put", PUT);
    post("kv/range", "{" + KEY + "}");
    post(
        "kv/txn",
        "{\"compare\":[{%s,\"target\":\"VERSION\",\"version\":1}],\"success\":[{\"request_put\":%s}]}"
            .formatted(KEY, PUT));
    post("watch", "{\"create_request\":{" + KEY + "}}");
    post("kv/deleterange", "{" + KEY + "}");
  }

  /// Waits for the first byte of the response.
  private void post(String path, String body) {
    try {
      var url = URI.create(endpoint + "/v3/" + path).toURL();
      var connection = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
      try {
        connection.setReadTimeout(TIMEOUT_MILLIS);
        connection.setDoOutput(true);
        connection.getOutputStream().write(body.getBytes(UTF_8));
        var _ = connection.getInputStream().read();
      } finally {
        connection.disconnect();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
