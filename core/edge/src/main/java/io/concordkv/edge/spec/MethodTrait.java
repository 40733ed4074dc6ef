package io.concordkv.edge.spec;

/// A property that only some methods have.
public enum MethodTrait {
  /// A call stays open until its client or another one acts. It uses the memory of watches, so that
  /// it cannot keep out the request that ends it.
  WAITS,
  /// A call renews leases. It has memory of its own: too many watches must not end the leases.
  RENEWS_LEASES,
  /// The handler reserves the memory of the response while it reads.
  RESERVES_ANSWER,
  /// Parts of the request name their keyspace in a field `keyspace`. Each part has its own entry in
  /// the audit log, and the exclusive port of a keyspace refuses other names.
  NAMES_KEYSPACES,
  /// The report of a slow call shows the keys of the request. Not for requests with passwords,
  /// because the request stays in memory until the call ends.
  REPORTS_KEYS,
  /// The node checks each key of a call, with the guard of its shard. Without this trait, a method
  /// of `concordkv.v1` needs the role `root` in a sharded keyspace.
  CHECKS_KEYS,
  /// The audit log leaves the calls out.
  NOT_AUDITED,

  /// The rate limit of the keyspace counts a unary call before its handler runs. For handlers whose
  /// work is not a read or a write of keys in the caller's name, which the node counts itself.
  CHARGED,

  /// A call only releases something. It and its inner calls get memory although other calls of the
  /// keyspace have exhausted theirs.
  RELEASES
}
