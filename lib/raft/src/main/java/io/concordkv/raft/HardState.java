package io.concordkv.raft;

/// The state that a member must never lose: its term, and its vote in that term, which is 0 if it
/// has not voted. The commit index is stored beside them to shorten recovery. Losing it is
/// harmless.
public record HardState(long term, long vote, long committed) {
  public static final HardState START = new HardState(0, 0, 0);

  /// Whether the change from `before` to this state must be durable before any other member learns
  /// of it.
  public boolean mustSync(HardState before) {
    return term != before.term || vote != before.vote;
  }
}
