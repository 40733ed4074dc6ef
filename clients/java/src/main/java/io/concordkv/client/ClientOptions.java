package io.concordkv.client;

import io.concordkv.tls.TlsSettings;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The immutable configuration of a [ConcordClient]. Start with [#of(String...)]; each `with`
/// method returns a modified copy.
public final class ClientOptions {
  private static final Pattern KEYSPACE = Pattern.compile("[a-z0-9-]{1,63}");

  /// Never changed after the constructor.
  private final Values values;

  /// The values of the options, with their defaults.
  private static final class Values {
    List<Endpoint> endpoints = List.of();
    Duration dialTimeout = Duration.ofSeconds(5);
    Duration callTimeout = Duration.ofSeconds(5);
    Credentials credentials = Credentials.none();
    @Nullable TlsSettings tls;
    String keyspace = "";
    Map<String, Credentials> keyspaceCredentials = Map.of();
    String datacenter = "";
    ProxyRule proxy = ProxyRule.DEFAULT;
    Duration memberRefresh = Duration.ZERO;

    Values copy() {
      var copy = new Values();
      copy.endpoints = endpoints;
      copy.dialTimeout = dialTimeout;
      copy.callTimeout = callTimeout;
      copy.credentials = credentials;
      copy.tls = tls;
      copy.keyspace = keyspace;
      copy.keyspaceCredentials = keyspaceCredentials;
      copy.datacenter = datacenter;
      copy.proxy = proxy;
      copy.memberRefresh = memberRefresh;
      return copy;
    }

    List<?> asList() {
      return Arrays.asList(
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

  private ClientOptions(Values values) {
    this.values = values;
  }

  private ClientOptions with(Consumer<Values> change) {
    var changed = values.copy();
    change.accept(changed);
    return new ClientOptions(changed);
  }

  /// Returns options for these endpoints, with dial and call timeouts of 5 s. On a slow processor,
  /// a program's first connection takes seconds.
  ///
  /// @throws IllegalArgumentException if there is no endpoint, or one is malformed
  public static ClientOptions of(String... endpoints) {
    return of(Arrays.stream(endpoints).map(Endpoint::parse).toList());
  }

  /// Returns options for these parsed endpoints, with dial and call timeouts of 5 s.
  public static ClientOptions of(List<Endpoint> endpoints) {
    return new ClientOptions(new Values()).withEndpoints(endpoints);
  }

  /// Sets the timeout for establishing a connection.
  public ClientOptions withDialTimeout(Duration timeout) {
    return with(it -> it.dialTimeout = timeout);
  }

  /// Sets the timeout of each call, including connecting and all retries.
  public ClientOptions withCallTimeout(Duration timeout) {
    return with(it -> it.callTimeout = timeout);
  }

  /// Replaces the endpoints, which are in order of preference.
  ///
  /// @throws IllegalArgumentException if the list is empty
  public ClientOptions withEndpoints(List<Endpoint> others) {
    if (others.isEmpty()) {
      throw new IllegalArgumentException("a client needs at least one endpoint");
    }
    return with(it -> it.endpoints = List.copyOf(others));
  }

  /// Returns `endpoint`, with `https://` if a login would otherwise lose its TLS there.
  ///
  /// A client with credentials uses TLS at all TCP endpoints if it does so at one, unless its first
  /// endpoint begins with `http://` or `unix://`. A failover thus exposes no password or token. An
  /// endpoint that these options list with `http://` stays without TLS.
  public Endpoint protect(Endpoint endpoint) {
    boolean login =
        !(credentials() instanceof Credentials.None) || !keyspaceCredentials().isEmpty();
    boolean anyTls = endpoints().stream().anyMatch(each -> each.secure(tls() != null));
    if (!login
        || !endpoints().getFirst().secure(anyTls)
        || endpoint.unix()
        || (!endpoint.secure(true) && endpoints().contains(endpoint))
        || endpoint.secure(tls() != null)) {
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
    return with(it -> it.credentials = other);
  }

  /// Sets the certificates, and enables TLS for endpoints without a scheme. Those with `https://`
  /// always use TLS, and those with `http://` never. Null restores the default. The files are first
  /// read when the client is opened.
  public ClientOptions withTls(@Nullable TlsSettings other) {
    return with(it -> it.tls = other);
  }

  /// Prefers the members with this label `datacenter`. The first calls may still go elsewhere.
  public ClientOptions withDatacenter(String name) {
    return with(it -> it.datacenter = name.strip().toLowerCase(Locale.ROOT));
  }

  /// Sends all connections through an HTTP proxy, or through none.
  ///
  /// @param url `http://host:port` or `none`. If it is empty, the variable `CONCORD_PROXY` decides
  public ClientOptions withProxy(String url) {
    return with(it -> it.proxy = ProxyRule.parse(url));
  }

  /// Reads the members at the start and then in this period, and adds their client URLs to the
  /// endpoints. Zero turns this off.
  ///
  /// @throws IllegalArgumentException if `period` is negative
  public ClientOptions withMemberRefresh(Duration period) {
    if (period.isNegative()) {
      throw new IllegalArgumentException("the period of the member refresh is negative: " + period);
    }
    return with(it -> it.memberRefresh = period);
  }

  /// Selects the keyspace of all calls by name. Unless it is `default`, a server without keyspaces
  /// counts as unreachable.
  ///
  /// @throws IllegalArgumentException if the name is empty or invalid
  public ClientOptions withKeyspace(String name) {
    checkKeyspace(name);
    return with(it -> it.keyspace = name);
  }

  /// Adds a user of another keyspace, for transactions over several keyspaces.
  public ClientOptions withUserOf(String keyspaceName, String name, String password) {
    return withCredentialsOf(keyspaceName, new Credentials.Password(name, password));
  }

  /// Adds the credentials for another keyspace, for transactions over several keyspaces.
  public ClientOptions withCredentialsOf(String keyspaceName, Credentials other) {
    checkKeyspace(keyspaceName);
    var all = new HashMap<>(keyspaceCredentials());
    all.put(keyspaceName, other);
    return with(it -> it.keyspaceCredentials = Map.copyOf(all));
  }

  /// gRPC omits a header with other characters, and the default keyspace would get the calls.
  private static void checkKeyspace(String name) {
    if (!KEYSPACE.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the name of a keyspace has 1 to 63 lower-case letters, digits and hyphens, not \""
              + name
              + "\"");
    }
  }

  /// The members to connect to, in order of preference.
  public List<Endpoint> endpoints() {
    return values.endpoints;
  }

  /// The timeout for establishing a connection.
  public Duration dialTimeout() {
    return values.dialTimeout;
  }

  /// The timeout of a call, including connecting and all retries.
  public Duration callTimeout() {
    return values.callTimeout;
  }

  /// The identity that calls use.
  public Credentials credentials() {
    return values.credentials;
  }

  /// The certificates, or null to trust the system's CAs and send no client certificate.
  public @Nullable TlsSettings tls() {
    return values.tls;
  }

  /// The keyspace of all calls. If it is empty, the endpoint decides, and usually serves the
  /// default keyspace.
  public String keyspace() {
    return values.keyspace;
  }

  /// The credentials by keyspace name, for transactions across keyspaces.
  public Map<String, Credentials> keyspaceCredentials() {
    return values.keyspaceCredentials;
  }

  /// The preferred datacenter, or empty for the one with the shortest round trip.
  public String datacenter() {
    return values.datacenter;
  }

  /// The HTTP proxy of all connections.
  public ProxyRule proxy() {
    return values.proxy;
  }

  /// The period in which the endpoints are updated from the member list, or zero for never.
  public Duration memberRefresh() {
    return values.memberRefresh;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ClientOptions that && values.asList().equals(that.values.asList());
  }

  @Override
  public int hashCode() {
    return values.asList().hashCode();
  }

  @Override
  public String toString() {
    return "ClientOptions" + values.asList();
  }
}
