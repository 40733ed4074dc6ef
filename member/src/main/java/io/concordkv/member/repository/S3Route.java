package io.concordkv.member.repository;

import io.concordkv.backup.store.BackupException;
import io.concordkv.plugin.HttpRoutes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.http.urlconnection.ProxyConfiguration;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.utils.AttributeMap;

/// Connects the AWS SDK by the rule of [HttpRoutes].
///
/// Create it before any credentials provider, because the providers for STS and single sign-on
/// build HTTP clients of their own. Those for the metadata of an instance or a container always
/// connect directly.
final class S3Route {
  private static final Duration CONNECT = Duration.ofSeconds(5);
  private static final Duration SILENCE = Duration.ofSeconds(30);

  private final HttpRoutes routes;

  private S3Route(HttpRoutes routes) {
    this.routes = routes;
  }

  /// @throws BackupException if the SDK's proxy is invalid
  static S3Route of(Map<String, String> environment) {
    try {
      // The SDK keeps its choice for the whole process, so only the process's variables count.
      if (HttpRoutes.of(System.getenv()).followsVariables()) {
        System.getProperties()
            .putIfAbsent(
                SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL.property(),
                CredentialClients.class.getName());
      }
      var routes = HttpRoutes.of(environment);
      return new S3Route(routes.followsVariables() ? routes : withProxyOfSdk(routes));
    } catch (IllegalArgumentException invalid) {
      throw BackupException.refused(String.valueOf(invalid.getMessage()));
    }
  }

  /// @param endpoint a URL, or a host with an optional port
  /// @throws BackupException if the host name has an underscore, which the SDK cannot address
  static void checkEndpoint(String endpoint) {
    try {
      HttpRoutes.rejectUnderscore("the endpoint for S3", endpoint);
    } catch (IllegalArgumentException underscore) {
      throw BackupException.refused(String.valueOf(underscore.getMessage()));
    }
  }

  /// Returns a client that holds no resources. If a request needs a proxy variable that is
  /// unusable, it throws an [IllegalArgumentException] that names the variable.
  SdkHttpClient httpClient() {
    return UrlConnectionHttpClient.create(this::open);
  }

  /// Returns a note for the error of a request, without a final period. It names the proxy, and the
  /// setting if that would change the route. It is empty if neither applies.
  String note(URI request) {
    try {
      return routes.to(request).note();
    } catch (IllegalArgumentException alreadyInTheError) {
      return "";
    }
  }

  private HttpURLConnection open(URI request) {
    try {
      var connection = routes.to(request).open();
      connection.setConnectTimeout((int) CONNECT.toMillis());
      connection.setReadTimeout((int) SILENCE.toMillis());
      return connection;
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /// The SDK uses `http.proxyHost` or `http_proxy` for both schemes, and takes each exception as a
  /// pattern for the whole host name.
  private static HttpRoutes withProxyOfSdk(HttpRoutes routes) {
    var sdk = ProxyConfiguration.builder().build();
    if (sdk.host() == null || sdk.host().isEmpty()) {
      return routes;
    }
    var user = Objects.requireNonNullElse(sdk.username(), "");
    var password = Objects.requireNonNullElse(sdk.password(), "");
    var login =
        user.isEmpty() || password.isEmpty() ? "" : escape(user) + ":" + escape(password) + "@";
    var host = sdk.host().matches("[^\\[]*:.*") ? "[" + sdk.host() + "]" : sdk.host();
    return routes.withLibraryProxy(
        login + host + (sdk.port() > 0 ? ":" + sdk.port() : ""),
        System.getProperty("http.proxyHost") == null
            ? "http_proxy or HTTP_PROXY"
            : "http.proxyHost",
        target ->
            target.getHost() == null
                || sdk.nonProxyHosts().stream()
                    .noneMatch(target.getHost().toLowerCase(Locale.ROOT)::matches));
  }

  private static String escape(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /// Provides the HTTP clients of the credentials providers. The SDK creates it by its name.
  public static final class CredentialClients implements SdkHttpService {
    @Override
    public SdkHttpClient.Builder<?> createHttpClientBuilder() {
      return new ExplainingClient(of(System.getenv()));
    }
  }

  /// Adds the note to a failed connection, because the caller knows only the URL of the store.
  private record ExplainingClient(S3Route route)
      implements SdkHttpClient, SdkHttpClient.Builder<ExplainingClient> {
    @Override
    public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
      return this;
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
      var target = request.httpRequest().getUri();
      var prepared = route.httpClient().prepareRequest(request);
      return new ExecutableHttpRequest() {
        @Override
        public HttpExecuteResponse call() throws IOException {
          try {
            return prepared.call();
          } catch (IOException failed) {
            throw new IOException(
                route.routes.to(target).explain(target.getHost() + ": " + failed), failed);
          }
        }

        @Override
        public void abort() {
          prepared.abort();
        }
      };
    }

    @Override
    public void close() {}
  }
}
