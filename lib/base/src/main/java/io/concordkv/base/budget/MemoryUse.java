package io.concordkv.base.budget;

/// A purpose for which a member holds memory, with its part of the heap.
///
/// The guarantees add up to less than the whole budget. The rest is a pool, from which each use may
/// borrow up to its limit.
public enum MemoryUse {
  /// Writes of all shards that are not yet in tables.
  MEMTABLES("memtables", 10, 20),
  /// Blocks of tables and recent pairs. They never borrow, since nothing makes them give way.
  CACHES("caches", 10, 10),
  /// Raft entries that are not yet applied, or that slow followers may need.
  LOG("log entries", 5, 20),
  /// Replicas, users, roles, leases and the index of live keys.
  STATE("keys, leases, users and replicas", 12, 55),
  /// Requests from their first byte until their response.
  REQUESTS("requests", 6, 25),
  /// Responses from the read until the client has them.
  ANSWERS("answers", 8, 50),
  /// Watches and other streams, with their unsent events.
  WATCHES("watches", 4, 30),
  /// Connections of clients.
  CONNECTIONS("connections", 2, 15),
  /// Open indexes with their buffers. Like queries, they only borrow: many members have none.
  INDEXES("indexes", 0, 15),
  /// Hits and groups of running queries.
  QUERIES("queries", 0, 25);

  private final String label;
  private final int guaranteedPercent;
  private final int limitPercent;

  MemoryUse(String label, int guaranteedPercent, int limitPercent) {
    this.label = label;
    this.guaranteedPercent = guaranteedPercent;
    this.limitPercent = limitPercent;
  }

  /// The name of the limit in errors.
  public String label() {
    return label;
  }

  /// Whether the calls of clients hold it, so that Raft and the state machines do not need it.
  boolean isForCalls() {
    return this == REQUESTS || this == ANSWERS || this == WATCHES || this == QUERIES;
  }

  /// The part of the budget that no other use can reserve.
  int guaranteedPercent() {
    return guaranteedPercent;
  }

  /// The largest part of the budget, if the other uses leave it.
  int limitPercent() {
    return limitPercent;
  }
}
