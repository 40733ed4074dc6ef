package io.concordkv.node.api;

/// The steps in which a request can wait.
public enum RequestDelay {
  /// For an admission slot, or for the rate limit of its keyspace.
  ADMISSION,
  /// For a leader that accepts the command.
  LEADER,
  /// For the disk of this member: to sync the log, or to read data that is not in memory.
  DISK,
  /// For other members.
  QUORUM,
  /// For the state machine: earlier commands, and the command itself.
  APPLY
}
