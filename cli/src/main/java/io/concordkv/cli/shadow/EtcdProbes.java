package io.concordkv.cli.shadow;

import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.shadow.EtcdAccess;
import io.concordkv.tls.TlsSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Identifies servers without a password, since another program may have an address by now.
final class EtcdProbes implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final @Nullable TlsSettings tls;

  /// Only clients whose last call has succeeded. Others would repeat a failure until they
  /// reconnect.
  private final Map<String, ConcordClient> idle = new ConcurrentHashMap<>();

  EtcdProbes(@Nullable TlsSettings tls) {
    this.tls = tls;
  }

  EtcdAccess.Sighting probe(String address) {
    var client = idle.remove(address);
    try {
      var endpoint = Endpoint.parse(address);
      if (client == null) {
        client =
            ConcordClient.open(new ClientOptions(List.of(endpoint), TIMEOUT, TIMEOUT).withTls(tls));
      }
      var sighting = ask(client, endpoint, address);
      if (sighting.reach() == EtcdAccess.Reach.IDENTIFIED) {
        client = idle.put(address, client);
      }
      return sighting;
    } catch (IllegalArgumentException unusable) {
      return new EtcdAccess.Sighting(address, EtcdAccess.Reach.SILENT);
    } finally {
      if (client != null) {
        client.close();
      }
    }
  }

  private static EtcdAccess.Sighting ask(ConcordClient client, Endpoint endpoint, String address) {
    Function<ResponseHeader, EtcdAccess.Sighting> identified =
        header -> new EtcdAccess.Sighting(address, EtcdAccess.Reach.IDENTIFIED, header);
    try {
      return identified.apply(client.maintenance().status(endpoint).getHeader());
    } catch (ClientException.Unreachable failure) {
      var reason = failure.failures().getFirst().reason();
      boolean refused =
          reason.startsWith("connection refused") || reason.startsWith("unknown host");
      return new EtcdAccess.Sighting(
          address, refused ? EtcdAccess.Reach.REFUSED : EtcdAccess.Reach.SILENT);
    } catch (ClientException failure) {
      // Since etcd 3.6, the status needs a login.
      return failure instanceof ClientException.Rejected rejected && !rejected.isConnectionLost()
          ? client
              .maintenance()
              .identify(endpoint)
              .map(identified)
              .orElse(new EtcdAccess.Sighting(address, EtcdAccess.Reach.UNIDENTIFIED))
          : new EtcdAccess.Sighting(address, EtcdAccess.Reach.SILENT);
    }
  }

  @Override
  public void close() {
    idle.values().forEach(ConcordClient::close);
  }
}
