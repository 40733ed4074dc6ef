package io.concordkv.cli.shadow;

import io.concordkv.cli.members.MemberProbe;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.client.ProxyRule;
import io.concordkv.client.internal.failure.ConnectFailure;
import io.concordkv.client.internal.failure.ConnectFailure.Cause;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.shadow.EtcdAccess;
import io.concordkv.tls.TlsSettings;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Identifies servers without a password, since another program may have an address by now.
final class EtcdProbes implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(2);

  private static final Set<Cause> SLOW = Set.of(Cause.TIMED_OUT, Cause.NO_ROUTE);

  private final @Nullable TlsSettings tls;

  /// Only clients whose last call has succeeded. Others would repeat a failure until they
  /// reconnect.
  private final Map<String, ConcordClient> idle = new ConcurrentHashMap<>();

  private final Map<Endpoint, MemberProbe> ports = new ConcurrentHashMap<>();

  EtcdProbes(@Nullable TlsSettings tls) {
    this.tls = tls;
  }

  EtcdAccess.Sighting probe(String address) {
    var client = idle.remove(address);
    try {
      var endpoint = Endpoint.parse(address);
      boolean first = client == null;
      if (client == null) {
        client =
            ConcordClient.open(
                ClientOptions.of(List.of(endpoint))
                    .withDialTimeout(TIMEOUT)
                    .withCallTimeout(TIMEOUT)
                    .withTls(tls));
      }
      var sighting = ask(client, endpoint, address);
      if (first && sighting.reach() == EtcdAccess.Reach.IDENTIFIED) {
        port(endpoint).resolve();
      }
      if (sighting.reach() == EtcdAccess.Reach.IDENTIFIED) {
        client = idle.put(address, client);
      }
      return sighting;
    } catch (IllegalArgumentException unusable) {
      return EtcdAccess.Sighting.withoutHeader(address, EtcdAccess.Reach.SILENT);
    } finally {
      if (client != null) {
        client.close();
      }
    }
  }

  private EtcdAccess.Sighting ask(ConcordClient client, Endpoint endpoint, String address) {
    Function<ResponseHeader, EtcdAccess.Sighting> identified =
        header -> new EtcdAccess.Sighting(address, EtcdAccess.Reach.IDENTIFIED, header);
    try {
      return identified.apply(client.maintenance().status(endpoint).getHeader());
    } catch (ClientException.Unreachable failure) {
      return EtcdAccess.Sighting.withoutHeader(
          address,
          hasStopped(endpoint, failure) ? EtcdAccess.Reach.REFUSED : EtcdAccess.Reach.SILENT);
    } catch (ClientException failure) {
      // Since etcd 3.6, the status needs a login.
      return failure instanceof ClientException.Rejected rejected && !rejected.isConnectionLost()
          ? client
              .maintenance()
              .identify(endpoint)
              .map(identified)
              .orElse(EtcdAccess.Sighting.withoutHeader(address, EtcdAccess.Reach.UNIDENTIFIED))
          : EtcdAccess.Sighting.withoutHeader(address, EtcdAccess.Reach.SILENT);
    }
  }

  /// The client reports the failure of only one address, so [MemberProbe] must confirm it. Behind a
  /// proxy, neither can tell a stopped etcd from a failure of the proxy.
  private boolean hasStopped(Endpoint endpoint, ClientException.Unreachable failure) {
    // Another timeout would only delay the round.
    boolean prompt =
        Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
            .map(ConnectFailure::of)
            .anyMatch(each -> each != null && !SLOW.contains(each.cause()));
    return prompt && !usesProxy(endpoint) && port(endpoint).run() instanceof MemberProbe.Stopped;
  }

  private MemberProbe port(Endpoint endpoint) {
    return ports.computeIfAbsent(
        endpoint, _ -> new MemberProbe(endpoint, TIMEOUT, InetAddress::getAllByName));
  }

  /// A Unix socket has no port and no proxy. Without a rule, gRPC asks the JVM for the proxy of an
  /// HTTPS URL.
  private static boolean usesProxy(Endpoint endpoint) {
    var rule = ProxyRule.DEFAULT.orVariable();
    if (endpoint.port() == 0) {
      return false;
    } else if (!rule.equals(ProxyRule.DEFAULT)) {
      return !rule.equals(ProxyRule.parse("none"));
    }
    var selector = ProxySelector.getDefault();
    var host = endpoint.host().contains(":") ? "[" + endpoint.host() + "]" : endpoint.host();
    return selector != null
        && selector.select(URI.create("https://" + host + ":" + endpoint.port())).stream()
            .anyMatch(each -> each.type() != Proxy.Type.DIRECT);
  }

  @Override
  public void close() {
    idle.values().forEach(ConcordClient::close);
  }
}
