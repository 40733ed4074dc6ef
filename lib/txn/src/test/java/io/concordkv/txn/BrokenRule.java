package io.concordkv.txn;

/// A rule of the protocol that a run of the model leaves out, to show that the rule is necessary.
enum BrokenRule {
  /// A leader responds to status queries before it has applied an entry of its own term.
  EARLY_STATUS_REPLY,
  /// A timer ends a transaction whose decision is in the log.
  TIMEOUT_WHILE_DECIDING,
  /// A linearizable read ignores exclusive intents on its keys.
  READ_PAST_INTENTS,
  /// A validation ignores exclusive intents.
  VALIDATE_PAST_INTENTS,
  /// Compared keys get no shared intent.
  NO_SHARED_INTENTS,
  /// A change checks intents only when it is proposed.
  NO_CHECK_AT_APPLY,
  /// A record is deleted before all participants have resolved.
  EARLY_FORGET,
  /// A participant confirms an outcome that did not go through its log.
  UNLOGGED_CONFIRMATION,
  /// A transaction reads newer data without a validation of its earlier reads.
  NO_REVALIDATION,
  /// A validation raises the known revisions of all shards.
  RAISE_ALL_REVISIONS,
  /// A decision does not look up the idempotency key.
  NO_IDEMPOTENCY_CHECK,
  /// The failure of a resent commit is not an entry in the coordinator's log.
  UNLOGGED_FAILURE
}
