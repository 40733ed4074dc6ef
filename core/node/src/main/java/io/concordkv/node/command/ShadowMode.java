package io.concordkv.node.command;

/// The access of clients to a keyspace with a shadow. The names are stored.
public enum ShadowMode {
  /// Clients have all calls. A keyspace without a shadow has this mode.
  OPEN,
  /// The replicator replaces the data, so nothing can be read.
  LOADING,
  /// The replicator replays the changes of etcd. Clients have serializable reads and watches.
  FOLLOWING,
  /// Clients have serializable reads and watches, but the data no longer changes: the clients
  /// return to etcd.
  CLOSED
}
