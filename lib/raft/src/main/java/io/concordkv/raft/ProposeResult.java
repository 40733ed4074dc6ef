package io.concordkv.raft;

/// The result of a proposal. `Accepted` is no guarantee: another leader may still replace the
/// entry.
public sealed interface ProposeResult {
  /// The entries are in the leader's log, from `first` on.
  record Accepted(LogPosition first) implements ProposeResult {}

  /// Nothing was appended. `leader` is the leader that this member knows, 0 if it knows none.
  record NotLeader(long leader) implements ProposeResult {}

  /// Nothing was appended: too many bytes wait to be committed or applied. Try again later.
  record Overloaded() implements ProposeResult {}

  /// Nothing was appended: the change is not allowed, or not at this time.
  record Refused(Refusal why) implements ProposeResult {}
}
