package io.concordkv.edge.store;

import io.concordkv.node.auth.Principal;
import io.concordkv.txn.TransactionRank;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/// The users who have asked this member for the locks of each transaction. A rank is easy to guess,
/// so it does not prove its owner. Any thread may call it.
final class LockOwners {
  /// Twice the number of transactions that can have locks. The least recently used one is
  /// forgotten.
  private static final int MAX_TRANSACTIONS = 20_000;

  private final LinkedHashMap<TransactionRank, Map<String, String>> owners =
      new LinkedHashMap<>(16, 0.75f, true);

  /// The name of the owner in each keyspace with authentication.
  synchronized Map<String, String> of(TransactionRank rank) {
    return owners.getOrDefault(rank, Map.of());
  }

  synchronized void set(TransactionRank rank, Map<String, Principal> users) {
    var named = new HashMap<String, String>();
    users.forEach((keyspace, user) -> named.put(keyspace, user.name()));
    named.values().removeIf(String::isEmpty);
    if (named.isEmpty()) {
      owners.remove(rank);
    } else {
      owners.put(rank, Map.copyOf(named));
    }
    if (owners.size() > MAX_TRANSACTIONS) {
      owners.pollFirstEntry();
    }
  }

  synchronized void remove(TransactionRank rank) {
    owners.remove(rank);
  }
}
