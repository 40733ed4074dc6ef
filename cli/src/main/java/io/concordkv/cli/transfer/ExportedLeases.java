package io.concordkv.cli.transfer;

import io.concordkv.client.ClientException;
import io.concordkv.client.LeaseClient;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Looks up the remaining TTLs of the keys in an export.
final class ExportedLeases {
  private static final int MAX_CACHED_LEASES = 100_000;
  private static final long ENDED = -1;
  private static final long UNKNOWN = 0;

  private final LeaseClient client;

  /// The remaining seconds, [#ENDED] or [#UNKNOWN], by the ID of the lease.
  private final Map<Long, Long> ttls = new HashMap<>();

  private boolean denied;

  ExportedLeases(LeaseClient client) {
    this.client = client;
  }

  /// Looks up the leases of these pairs, for the following calls of the other methods.
  void load(List<KeyValue> pairs) {
    if (ttls.size() > MAX_CACHED_LEASES) {
      ttls.clear();
    }
    var missing =
        pairs.stream()
            .map(KeyValue::getLease)
            .filter(id -> id != 0 && !ttls.containsKey(id))
            .distinct()
            .toList();
    TransferCalls.map(missing.stream(), id -> Map.entry(id, ttlSeconds(id)))
        .forEach(each -> {
          ttls.put(each.getKey(), each.getValue());
          denied |= each.getValue() == UNKNOWN;
        });
  }

  private long ttlSeconds(long id) {
    try {
      var lease = client.timeToLive(id, false);
      // The server rounds down, so a lease in its last second has the TTL 0.
      return lease.getTTL() < 0 ? ENDED : Math.max(1, lease.getTTL());
    } catch (ClientException.Rejected e) {
      if (!e.errorName().equals("PERMISSION_DENIED")) {
        throw e;
      }
      return UNKNOWN;
    }
  }

  /// Whether the key's lease has ended since the scan started, which has deleted the key.
  boolean hasEnded(KeyValue pair) {
    return ttls.getOrDefault(pair.getLease(), UNKNOWN) == ENDED;
  }

  /// Returns null for a permanent key.
  @Nullable RowLease of(KeyValue pair) {
    long id = pair.getLease();
    return id == 0
        ? null
        : new RowLease("%016x".formatted(id), Objects.requireNonNull(ttls.get(id)));
  }

  /// Whether the user lacked the permission to read a TTL.
  boolean wasDenied() {
    return denied;
  }
}
