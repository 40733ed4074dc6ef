package io.concordkv.cli.source;

import io.concordkv.client.ConcordClient;
import java.security.SecureRandom;
import java.util.function.Function;

/// Tells whether the source and the destination of a copy are one store.
///
/// The ID of a cluster is a hash of its first peer URLs and its token, so different clusters can
/// have equal IDs. A lease, which is revoked at once, then shows the difference.
public final class SameStore {
  private static final int MIN_SECONDS = 60;
  private static final int MAX_SECONDS = 3600;

  /// The calls to one side of a copy.
  public interface Calls {
    <T> T call(Function<ConcordClient, T> call) throws InterruptedException;
  }

  private SameStore() {}

  /// Returns the calls of `client`, without further retries.
  public static Calls of(ConcordClient client) {
    return new Calls() {
      @Override
      public <T> T call(Function<ConcordClient, T> call) {
        return call.apply(client);
      }
    };
  }

  /// Whether `source` has a lease that is granted at `destination`.
  public static boolean sharesLeases(Calls source, Calls destination) throws InterruptedException {
    // A sharded keyspace chooses the ID itself, so the TTL tells leases with one ID apart.
    long ttl = new SecureRandom().nextLong(MIN_SECONDS, MAX_SECONDS);
    long id = destination.call(client -> client.lease().grant(ttl)).getID();
    try {
      return source.call(client -> client.lease().timeToLive(id, false)).getGrantedTTL() == ttl;
    } finally {
      var _ = destination.call(client -> client.lease().revoke(id));
    }
  }
}
