package io.concordkv.server;

import io.concordkv.base.Check;
import io.concordkv.server.auth.AuthOptions;
import io.concordkv.server.keyspace.KeyspaceRules;
import io.concordkv.server.secure.ServerTls;
import io.concordkv.server.wire.RequestLimits;
import io.concordkv.server.wire.SlowCallRules;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Addresses and limits of a server.
///
/// @param listen client addresses
/// @param http additional addresses for probes and metrics only; may be empty
/// @param limits limits of one request
/// @param connections limits of a client connection
/// @param electionTimeout after three election timeouts without a leader, streams that require one
///   end
/// @param drain time limit for pending calls when the server stops
/// @param tls certificates for the secure addresses; null if there are none
/// @param auth logins of users
/// @param httpRules rules for HTTP requests
/// @param keyspaces how calls select a keyspace
/// @param slowCalls the calls that the log reports as slow
public record ServerConfig(
    List<ListenAddress> listen,
    List<ListenAddress> http,
    RequestLimits limits,
    ConnectionRules connections,
    Duration electionTimeout,
    Duration drain,
    @Nullable ServerTls tls,
    AuthOptions auth,
    HttpRules httpRules,
    KeyspaceRules keyspaces,
    SlowCallRules slowCalls) {
  public ServerConfig {
    listen = List.copyOf(listen);
    http = List.copyOf(http);
    Check.that(!listen.isEmpty(), "a server needs a listen address");
    Check.that(
        tls != null
            || Stream.concat(listen.stream(), http.stream()).allMatch(each -> !each.secure()),
        "a secure address needs a certificate");
    Check.that(electionTimeout.isPositive(), "the election timeout must be positive");
  }

  /// Uses the default rules for HTTP.
  public ServerConfig(
      List<ListenAddress> listen,
      List<ListenAddress> http,
      RequestLimits limits,
      ConnectionRules connections,
      Duration electionTimeout,
      Duration drain,
      @Nullable ServerTls tls,
      AuthOptions auth) {
    this(
        listen,
        http,
        limits,
        connections,
        electionTimeout,
        drain,
        tls,
        auth,
        HttpRules.DEFAULT,
        KeyspaceRules.DEFAULT,
        SlowCallRules.DEFAULT);
  }

  /// Uses the default connection limits, no additional HTTP addresses and no TLS.
  public ServerConfig(
      List<ListenAddress> listen, RequestLimits limits, Duration electionTimeout, Duration drain) {
    this(
        listen,
        List.of(),
        limits,
        ConnectionRules.DEFAULT,
        electionTimeout,
        drain,
        null,
        AuthOptions.DEFAULT);
  }

  /// @param tls certificates for the secure addresses; null if there are none
  public static ServerConfig of(List<ListenAddress> listen, @Nullable ServerTls tls) {
    return new ServerConfig(
        listen,
        List.of(),
        RequestLimits.DEFAULT,
        ConnectionRules.DEFAULT,
        Duration.ofSeconds(1),
        Duration.ofSeconds(2),
        tls,
        AuthOptions.DEFAULT);
  }

  public static ServerConfig at(InetSocketAddress... listen) {
    return of(Stream.of(listen).map(ListenAddress::plain).toList(), null);
  }

  public ServerConfig withHttp(List<ListenAddress> http) {
    return new ServerConfig(
        listen,
        http,
        limits,
        connections,
        electionTimeout,
        drain,
        tls,
        auth,
        httpRules,
        keyspaces,
        slowCalls);
  }

  public ServerConfig withLimits(RequestLimits limits) {
    return new ServerConfig(
        listen,
        http,
        limits,
        connections,
        electionTimeout,
        drain,
        tls,
        auth,
        httpRules,
        keyspaces,
        slowCalls);
  }

  public ServerConfig withConnections(ConnectionRules connections) {
    return new ServerConfig(
        listen,
        http,
        limits,
        connections,
        electionTimeout,
        drain,
        tls,
        auth,
        httpRules,
        keyspaces,
        slowCalls);
  }

  public ServerConfig withElectionTimeout(Duration electionTimeout) {
    return new ServerConfig(
        listen,
        http,
        limits,
        connections,
        electionTimeout,
        drain,
        tls,
        auth,
        httpRules,
        keyspaces,
        slowCalls);
  }

  public ServerConfig withAuth(AuthOptions auth) {
    return new ServerConfig(
        listen,
        http,
        limits,
        connections,
        electionTimeout,
        drain,
        tls,
        auth,
        httpRules,
        keyspaces,
        slowCalls);
  }

  public ServerConfig withHttpRules(HttpRules httpRules) {
    return new ServerConfig(
        listen,
        http,
        limits,
        connections,
        electionTimeout,
        drain,
        tls,
        auth,
        httpRules,
        keyspaces,
        slowCalls);
  }

  public ServerConfig withListen(List<ListenAddress> listen) {
    return new ServerConfig(
        listen,
        http,
        limits,
        connections,
        electionTimeout,
        drain,
        tls,
        auth,
        httpRules,
        keyspaces,
        slowCalls);
  }

  public ServerConfig withKeyspaces(KeyspaceRules keyspaces) {
    return new ServerConfig(
        listen,
        http,
        limits,
        connections,
        electionTimeout,
        drain,
        tls,
        auth,
        httpRules,
        keyspaces,
        slowCalls);
  }

  public ServerConfig withSlowCalls(SlowCallRules slowCalls) {
    return new ServerConfig(
        listen,
        http,
        limits,
        connections,
        electionTimeout,
        drain,
        tls,
        auth,
        httpRules,
        keyspaces,
        slowCalls);
  }
}
