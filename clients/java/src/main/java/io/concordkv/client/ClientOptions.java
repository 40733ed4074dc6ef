package io.concordkv.client;

import io.concordkv.client.connect.ProxyRule;
import io.concordkv.tls.TlsSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// @param endpoints the members to connect to, in order of preference
/// @param dialTimeout time limit until a connection is ready for requests
/// @param callTimeout time limit of a call, including its connection and all attempts
/// @param credentials user of the calls
/// @param tls certificates. Endpoints without a scheme use TLS if it is set, those with `https://`
///   always, and those with `http://` never. Null: the authorities that this machine trusts, and no
///   certificate of the client
/// @param keyspace the keyspace of all calls; empty: the endpoints decide, and usually mean the
///   default one
/// @param keyspaceCredentials users of other keyspaces, by the name of the keyspace. Transactions
///   over several keyspaces need them
/// @param datacenter the datacenter whose members get the calls while they can serve; empty: that
///   with the shortest round trip
/// @param proxy the HTTP proxy of all connections
/// @param memberRefresh the period in which the endpoints follow the members; zero: they do not
public record ClientOptions(
    List<Endpoint> endpoints,
    Duration dialTimeout,
    Duration callTimeout,
    Credentials credentials,
    @Nullable TlsSettings tls,
    String keyspace,
    Map<String, Credentials> keyspaceCredentials,
    String datacenter,
    ProxyRule proxy,
    Duration memberRefresh) {
  private static final Pattern KEYSPACE = Pattern.compile("[a-z0-9-]{1,63}");

  public ClientOptions {
    endpoints = List.copyOf(endpoints);
    datacenter = datacenter.strip().toLowerCase(Locale.ROOT);
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("a client needs at least one endpoint");
    }
    if (memberRefresh.isNegative()) {
      throw new IllegalArgumentException(
          "the period of the member refresh is negative: " + memberRefresh);
    }
    keyspaceCredentials = Map.copyOf(keyspaceCredentials);
    // gRPC leaves out a header with other letters, and the default keyspace would get the calls.
    if (!keyspace.isEmpty()) {
      checkKeyspace(keyspace);
    }
    keyspaceCredentials.keySet().forEach(ClientOptions::checkKeyspace);
  }

  private static void checkKeyspace(String name) {
    if (!KEYSPACE.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the name of a keyspace has 1 to 63 lower-case letters, digits and hyphens, not \""
              + name
              + "\"");
    }
  }

  /// Options with the default proxy, whose endpoints do not follow the members.
  public ClientOptions(
      List<Endpoint> endpoints,
      Duration dialTimeout,
      Duration callTimeout,
      Credentials credentials,
      @Nullable TlsSettings tls,
      String keyspace,
      Map<String, Credentials> keyspaceCredentials,
      String datacenter) {
    this(
        endpoints,
        dialTimeout,
        callTimeout,
        credentials,
        tls,
        keyspace,
        keyspaceCredentials,
        datacenter,
        ProxyRule.DEFAULT,
        Duration.ZERO);
  }

  /// Options without a datacenter.
  public ClientOptions(
      List<Endpoint> endpoints,
      Duration dialTimeout,
      Duration callTimeout,
      Credentials credentials,
      @Nullable TlsSettings tls,
      String keyspace,
      Map<String, Credentials> keyspaceCredentials) {
    this(endpoints, dialTimeout, callTimeout, credentials, tls, keyspace, keyspaceCredentials, "");
  }

  /// Options without users of other keyspaces.
  public ClientOptions(
      List<Endpoint> endpoints,
      Duration dialTimeout,
      Duration callTimeout,
      Credentials credentials,
      @Nullable TlsSettings tls,
      String keyspace) {
    this(endpoints, dialTimeout, callTimeout, credentials, tls, keyspace, Map.of());
  }

  /// Options without a keyspace.
  public ClientOptions(
      List<Endpoint> endpoints,
      Duration dialTimeout,
      Duration callTimeout,
      Credentials credentials,
      @Nullable TlsSettings tls) {
    this(endpoints, dialTimeout, callTimeout, credentials, tls, "");
  }

  /// Options without certificates.
  public ClientOptions(
      List<Endpoint> endpoints,
      Duration dialTimeout,
      Duration callTimeout,
      Credentials credentials) {
    this(endpoints, dialTimeout, callTimeout, credentials, null);
  }

  /// Options without a user and without certificates.
  public ClientOptions(List<Endpoint> endpoints, Duration dialTimeout, Duration callTimeout) {
    this(endpoints, dialTimeout, callTimeout, Credentials.none());
  }

  /// Sets both timeouts to 5 s. On a slow processor, the first connection of a program takes
  /// seconds.
  public static ClientOptions of(String... endpoints) {
    return new ClientOptions(
        List.of(endpoints).stream().map(Endpoint::parse).toList(),
        Duration.ofSeconds(5),
        Duration.ofSeconds(5));
  }

  public ClientOptions withCallTimeout(Duration timeout) {
    return withConnection(endpoints, timeout, tls, datacenter, proxy, memberRefresh);
  }

  public ClientOptions withEndpoints(List<Endpoint> others) {
    return withConnection(others, callTimeout, tls, datacenter, proxy, memberRefresh);
  }

  /// Returns `endpoint`, with `https://` if a login would otherwise lose its TLS there.
  ///
  /// A client with credentials uses TLS at all TCP endpoints if it does so at one, unless its first
  /// endpoint begins with `http://` or `unix://`. A failover thus exposes no password or token. An
  /// endpoint that these options list with `http://` stays without TLS.
  public Endpoint protect(Endpoint endpoint) {
    boolean login = !(credentials instanceof Credentials.None) || !keyspaceCredentials.isEmpty();
    boolean anyTls = endpoints.stream().anyMatch(each -> each.secure(tls != null));
    if (!login
        || !endpoints.get(0).secure(anyTls)
        || endpoint.unix()
        || (!endpoint.secure(true) && endpoints.contains(endpoint))
        || endpoint.secure(tls != null)) {
      return endpoint;
    }
    var place = endpoint.text().strip().replaceFirst("^[a-zA-Z]+://", "");
    return new Endpoint(endpoint.host(), endpoint.port(), "https://" + place);
  }

  public ClientOptions withUser(String name, String password) {
    return withCredentials(new Credentials.Password(name, password));
  }

  public ClientOptions withCredentials(Credentials other) {
    return withAccess(other, keyspace, keyspaceCredentials);
  }

  public ClientOptions withTls(@Nullable TlsSettings other) {
    return withConnection(endpoints, callTimeout, other, datacenter, proxy, memberRefresh);
  }

  /// Prefers the members with this label `datacenter`. The first calls may still go elsewhere.
  public ClientOptions withDatacenter(String name) {
    return withConnection(endpoints, callTimeout, tls, name, proxy, memberRefresh);
  }

  /// Sends all connections through an HTTP proxy, or through none.
  ///
  /// @param url `http://host:port` or `none`; empty: the variable `CONCORD_PROXY` decides
  public ClientOptions withProxy(String url) {
    return withConnection(
        endpoints, callTimeout, tls, datacenter, ProxyRule.parse(url), memberRefresh);
  }

  /// Reads the members at the start and then in this period, and adds their client URLs to the
  /// endpoints.
  public ClientOptions withMemberRefresh(Duration period) {
    return withConnection(endpoints, callTimeout, tls, datacenter, proxy, period);
  }

  private ClientOptions withConnection(
      List<Endpoint> endpoints,
      Duration callTimeout,
      @Nullable TlsSettings tls,
      String datacenter,
      ProxyRule proxy,
      Duration memberRefresh) {
    return new ClientOptions(
        endpoints,
        dialTimeout,
        callTimeout,
        credentials,
        tls,
        keyspace,
        keyspaceCredentials,
        datacenter,
        proxy,
        memberRefresh);
  }

  /// Selects the keyspace of all calls by name.
  public ClientOptions withKeyspace(String name) {
    return withAccess(credentials, name, keyspaceCredentials);
  }

  /// Adds a user of another keyspace, for transactions over several keyspaces.
  public ClientOptions withUserOf(String keyspaceName, String name, String password) {
    return withCredentialsOf(keyspaceName, new Credentials.Password(name, password));
  }

  /// As [#withUserOf], with other credentials.
  public ClientOptions withCredentialsOf(String keyspaceName, Credentials other) {
    var all = new HashMap<>(keyspaceCredentials);
    all.put(keyspaceName, other);
    return withAccess(credentials, keyspace, all);
  }

  private ClientOptions withAccess(
      Credentials credentials, String keyspace, Map<String, Credentials> keyspaceCredentials) {
    return new ClientOptions(
        endpoints,
        dialTimeout,
        callTimeout,
        credentials,
        tls,
        keyspace,
        keyspaceCredentials,
        datacenter,
        proxy,
        memberRefresh);
  }
}
