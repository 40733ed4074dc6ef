package io.concordkv.raft.quorum;

/// The vote of one member.
public enum Ballot {
  GRANTED,
  REFUSED,
  /// No reply yet.
  OPEN
}
