package io.concordkv.plugin;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The route to one URL, as [HttpRoutes] has chosen it: direct, or through an HTTP proxy. It is
/// immutable. Since version 3 of the API.
public final class HttpRoute {
  private static final String LOGIN_HEADER = "Proxy-Authorization";

  private final URI target;
  private final @Nullable ProxyServer server;

  /// True if the JDK's clients find this route by themselves. They also know SOCKS proxies.
  private final boolean defaultOfJvm;

  HttpRoute(URI target, @Nullable ProxyServer server, boolean defaultOfJvm) {
    this.target = target;
    this.server = server;
    this.defaultOfJvm = defaultOfJvm;
  }

  /// The unresolved address of the proxy, or empty for a direct connection.
  public Optional<InetSocketAddress> proxy() {
    return Optional.ofNullable(server).map(ProxyServer::socketAddress);
  }

  /// The user and password for the proxy, if its URL has them.
  public Optional<PasswordAuthentication> login() {
    return Optional.ofNullable(server).map(ProxyServer::login);
  }

  /// Prepares a connection to the URL, without connecting. A redirect that the connection follows
  /// keeps this route.
  public HttpURLConnection open() throws IOException {
    var url = target.toURL();
    if (defaultOfJvm) {
      return (HttpURLConnection) url.openConnection();
    } else if (server == null) {
      return (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
    }
    var connection =
        (HttpURLConnection) url.openConnection(new Proxy(Proxy.Type.HTTP, server.socketAddress()));
    if (url.getProtocol().equals("https")) {
      // A header would pass through the tunnel, and reach the target instead of the proxy.
      server.authenticator().ifPresent(connection::setAuthenticator);
    } else {
      server.authorization().ifPresent(value -> connection.setRequestProperty(LOGIN_HEADER, value));
    }
    return connection;
  }

  /// Starts a client that takes this route. Its requests must come from [#request()].
  public HttpClient.Builder client() {
    var client = HttpClient.newBuilder();
    return defaultOfJvm
        ? client
        : client.proxy(proxy().map(ProxySelector::of).orElse(HttpClient.Builder.NO_PROXY));
  }

  /// Starts a request to the URL, with the login for the proxy.
  ///
  /// @throws IllegalArgumentException if the JDK rejects the URL. The message contains the URL
  public HttpRequest.Builder request() {
    var request = HttpRequest.newBuilder(target);
    if (server != null) {
      server.authorization().ifPresent(value -> request.header(LOGIN_HEADER, value));
    }
    return request;
  }

  /// Returns a note for the error message of a failed request, without a final period. It names the
  /// proxy without its login, and is empty for a direct connection.
  public String note() {
    return server == null ? "" : "The request went to the proxy " + server;
  }

  /// Appends the [#note()] to an error message.
  public String explain(String message) {
    var note = note();
    return note.isEmpty() ? message : message.replaceFirst("\\.$", "") + ". " + note;
  }
}
