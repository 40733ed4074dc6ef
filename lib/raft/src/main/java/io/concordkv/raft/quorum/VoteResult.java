package io.concordkv.raft.quorum;

/// The state of an election.
public enum VoteResult {
  WON,
  /// The remaining votes cannot win it.
  LOST,
  PENDING
}
