package io.concordkv.node.command;

/// The commands that may change the data of a shard. The names are stored.
public enum ShardRole {
  /// All commands of clients. Only this role serves linearizable reads and renews leases.
  PRIMARY,
  /// Only the steps that end open transactions.
  DRAINING,
  /// None: the position is final.
  SEALED,
  /// Only the items of another shard.
  STANDBY
}
