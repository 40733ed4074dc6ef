package io.concordkv.cli.transfer;

import io.concordkv.client.ClientException;
import io.concordkv.client.LeaseClient;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Grants a new lease for each lease of a file. A key without the ID of its lease gets its own.
final class ImportedLeases {
  private final LeaseClient client;

  /// The granted leases by their IDs in the file. The cluster's limits bound their number.
  private final Map<Object, Long> granted = new HashMap<>();

  /// The granted leases without a stored key.
  private final Set<Long> unused = new HashSet<>();

  ImportedLeases(LeaseClient client) {
    this.client = client;
  }

  /// Grants the missing leases of these pairs. Their TTLs start at this call.
  void grant(List<ImportedPair> pairs) {
    var missing = new LinkedHashMap<Object, Long>();
    for (var pair : pairs) {
      var lease = pair.lease();
      if (lease != null && !granted.containsKey(name(pair, lease))) {
        missing.putIfAbsent(name(pair, lease), lease.ttlSeconds());
      }
    }
    TransferCalls.map(
            missing.entrySet().stream(),
            each ->
                Map.entry(
                    each.getKey(), RepeatedWrites.run(() -> client.grant(each.getValue())).getID()))
        .forEach(each -> {
          granted.put(each.getKey(), each.getValue());
          unused.add(each.getValue());
        });
  }

  private static Object name(ImportedPair pair, RowLease lease) {
    return lease.id().isEmpty() ? pair.key() : lease.id();
  }

  /// The new lease of a pair after [#grant], or 0 for a permanent key.
  long of(ImportedPair pair) {
    var lease = pair.lease();
    return lease == null ? 0 : Objects.requireNonNull(granted.get(name(pair, lease)));
  }

  void markUsed(long lease) {
    unused.remove(lease);
  }

  /// Revokes the leases whose keys were all skipped or refused.
  void revokeUnused() {
    var _ = TransferCalls.map(unused.stream(), this::revokeIfEmpty).toList();
  }

  /// A write that was repeated after an unknown outcome reports its own key as skipped.
  private boolean revokeIfEmpty(long lease) {
    try {
      boolean empty = client.timeToLive(lease, true).getKeysCount() == 0;
      if (empty) {
        var _ = client.revoke(lease);
      }
      return empty;
    } catch (ClientException _) {
      // The lease has expired, or expires later. All keys are stored in either case.
      return false;
    }
  }
}
