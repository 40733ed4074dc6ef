package io.concordkv.base.budget;

/// A purpose for which a member keeps files or sockets open.
public enum FileUse {
  /// Tables and other files of all shards.
  STORE,
  /// Connections that other members have opened, from before their handshake.
  MEMBERS,
  /// Connections to the ports for probes and metrics.
  PROBES,
  /// Connections to all other ports.
  CLIENTS
}
