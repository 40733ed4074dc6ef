package io.concordkv.raft;

/// The reason why a leader refuses a configuration change.
public enum Refusal {
  /// The last change is not applied yet, or the configuration is joint. Only one change runs at a
  /// time. Try again.
  CHANGE_PENDING,
  /// This leader has not committed an entry in its term yet, so it may not know of a change in
  /// progress (Ongaro's correction of 2015). Try again.
  TERM_NOT_COMMITTED,
  UNKNOWN_MEMBER,
  /// The member already has this type, or is a witness, whose type cannot change.
  ALREADY_MEMBER,
  /// No member that can lead would remain.
  NO_VOTER_LEFT,
  /// The learner has less than nine tenths of the leader's log. Try again.
  NOT_CAUGHT_UP
}
