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

/// The immutable configuration of a [ConcordClient]. Start with [#of]; each `with` method returns a
/// modified copy.
///
/// @param endpoints the members to connect to, in order of preference
/// @param dialTimeout the timeout for establishing a connection
/// @param callTimeout the timeout of a call, including connecting and all retries
/// @param credentials the identity that calls use
/// @param tls the certificates, or null to trust the system's CAs and send no client certificate.
///   Endpoints without a scheme use TLS if it is set, those with `https://` always, and those with
///   `http://` never
/// @param keyspace the keyspace of all calls. If empty, the endpoint decides, and usually serves
///   the default keyspace
/// @param keyspaceCredentials credentials by keyspace name, for transactions across keyspaces
/// @param datacenter the preferred datacenter, or empty for the one with the shortest round trip
/// @param proxy the HTTP proxy of all connections
/// @param memberRefresh how often the endpoints are updated from the member list, or zero for never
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

  /// Validates the options and copies the collections.
  ///
  /// @throws IllegalArgumentException if there is no endpoint, `memberRefresh` is negative, or a
  ///   keyspace name is invalid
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

  /// Returns options for these endpoints, with dial and call timeouts of 5 s. On a slow processor,
  /// a program's first connection takes seconds.
  ///
  /// @throws IllegalArgumentException if there is no endpoint, or one is malformed
  public static ClientOptions of(String... endpoints) {
    return new ClientOptions(
        List.of(endpoints).stream().map(Endpoint::parse).toList(),
        Duration.ofSeconds(5),
        Duration.ofSeconds(5));
  }

  /// Sets the timeout of each call, including connecting and all retries.
  public ClientOptions withCallTimeout(Duration timeout) {
    return withConnection(endpoints, timeout, tls, datacenter, proxy, memberRefresh);
  }

  /// Replaces the endpoints, which are in order of preference.
  ///
  /// @throws IllegalArgumentException if the list is empty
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

  /// Makes the client log in with a password before its first call, and again when its token
  /// expires.
  ///
  /// @throws IllegalArgumentException if the name is empty
  public ClientOptions withUser(String name, String password) {
    return withCredentials(new Credentials.Password(name, password));
  }

  /// Replaces the credentials for the client's own keyspace.
  public ClientOptions withCredentials(Credentials other) {
    return withAccess(other, keyspace, keyspaceCredentials);
  }

  /// Sets the certificates, and enables TLS for endpoints without a scheme. Null restores the
  /// default. The files are first read when the client is opened.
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

  /// Selects the keyspace of all calls by name. Unless it is `default`, a server without keyspaces
  /// counts as unreachable.
  ///
  /// @throws IllegalArgumentException if the name is empty or invalid
  public ClientOptions withKeyspace(String name) {
    checkKeyspace(name);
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
