package io.concordkv.cli.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/// The Secrets in the namespace of this pod, accessed with its service account.
final class ApiServerSecrets implements SecretStore {
  private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
  private static final int TIMEOUT_MILLIS = 15_000;

  /// A Secret has at most 1 MiB of data.
  private static final int MAX_RESPONSE_BYTES = 4 << 20;

  private final JsonMapper json = new JsonMapper();
  private final String url;
  private final Map<String, String> labels;
  private final SSLSocketFactory sockets;

  private record Response(int status, String body) {}

  /// @param labels the labels of written Secrets
  ApiServerSecrets(String host, String port, Map<String, String> labels)
      throws IOException, GeneralSecurityException {
    this.labels = labels;
    var namespace = Files.readString(ACCOUNT.resolve("namespace")).strip();
    url =
        "https://%s:%s/api/v1/namespaces/%s/secrets"
            .formatted(host.contains(":") ? "[" + host + "]" : host, port, namespace);
    var trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    try (var in = Files.newInputStream(ACCOUNT.resolve("ca.crt"))) {
      for (var each : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        trusted.setCertificateEntry("ca-" + trusted.size(), each);
      }
    }
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    var context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    sockets = context.getSocketFactory();
  }

  @Override
  public @Nullable TlsSecret get(String name) throws IOException {
    var response = call("GET", "/" + name, Map.of());
    if (response.status() == HttpURLConnection.HTTP_NOT_FOUND) {
      return null;
    }
    requireSuccess(response);
    var secret = json.readTree(response.body());
    var annotations = new HashMap<String, String>();
    for (var each : secret.at("/metadata/annotations").properties()) {
      annotations.put(each.getKey(), each.getValue().asString());
    }
    var files = new HashMap<String, String>();
    for (var each : secret.path("data").properties()) {
      files.put(
          each.getKey(), new String(Base64.getDecoder().decode(each.getValue().asString()), UTF_8));
    }
    var version = secret.at("/metadata/resourceVersion").asString();
    return new TlsSecret(name, secret.path("type").asString(), version, annotations, files);
  }

  @Override
  public void create(TlsSecret secret) throws IOException {
    requireSuccess(call("POST", "", manifest(secret, "")));
  }

  @Override
  public void replace(TlsSecret old, TlsSecret secret) throws IOException {
    if (old.type().equals(secret.type())) {
      requireSuccess(call("PUT", "/" + old.name(), manifest(secret, old.version())));
    } else {
      // The type is immutable. Running pods keep their files while the Secret is missing.
      var unchanged = Map.of("preconditions", Map.of("resourceVersion", old.version()));
      requireSuccess(call("DELETE", "/" + old.name(), unchanged));
      create(secret);
    }
  }

  private Map<String, ?> manifest(TlsSecret secret, String version) {
    var metadata =
        Map.of(
            "name",
            secret.name(),
            "resourceVersion",
            version,
            "labels",
            labels,
            "annotations",
            secret.annotations());
    return Map.of("metadata", metadata, "type", secret.type(), "stringData", secret.files());
  }

  private Response call(String method, String path, Map<String, ?> body) throws IOException {
    var connection =
        (HttpsURLConnection) URI.create(url + path).toURL().openConnection(Proxy.NO_PROXY);
    connection.setSSLSocketFactory(sockets);
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    connection.setInstanceFollowRedirects(false);
    connection.setRequestMethod(method);
    connection.setRequestProperty("Accept", "application/json");
    connection.setRequestProperty(
        "Authorization", "Bearer " + Files.readString(ACCOUNT.resolve("token")).strip());
    if (!body.isEmpty()) {
      connection.setDoOutput(true);
      connection.setRequestProperty("Content-Type", "application/json");
      try (var out = connection.getOutputStream()) {
        out.write(json.writeValueAsBytes(body));
      }
    }
    int status = connection.getResponseCode();
    try (var in =
        status < HttpURLConnection.HTTP_BAD_REQUEST
            ? connection.getInputStream()
            : connection.getErrorStream()) {
      return new Response(
          status, in == null ? "" : new String(in.readNBytes(MAX_RESPONSE_BYTES), UTF_8));
    }
  }

  private static void requireSuccess(Response response) throws IOException {
    if (response.status() / 100 != 2) {
      throw new IOException(
          "the API server responds with " + response.status() + ": " + response.body().strip());
    }
  }
}
