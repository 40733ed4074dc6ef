package io.concordkv.node.shard;

import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.Revision;
import io.concordkv.node.intent.AppliedStep;
import io.concordkv.node.table.SpaceCost;
import java.util.List;

/// The changes of keys and leases in a batch, and their effects.
///
/// @param outcomes one for each mutation
/// @param reached the revision before the first mutation, and after each. Empty unless a journal
///   may record them
record AppliedChanges(
    List<Mutation> mutations,
    List<Outcome> outcomes,
    List<Revision> revisions,
    List<Long> reached) {
  static final AppliedChanges NONE = new AppliedChanges(List.of(), List.of(), List.of(), List.of());

  static AppliedChanges of(AppliedStep step) {
    var changes = step.changes();
    return new AppliedChanges(step.writes(), changes.outcomes(), changes.revisions(), List.of());
  }

  boolean anyRejected() {
    return outcomes.stream().anyMatch(Outcome.Rejected.class::isInstance);
  }

  /// Whether a full keyspace refuses one of the mutations.
  boolean addsData() {
    for (var mutation : mutations) {
      if (SpaceCost.of(mutation) > 0) {
        return true;
      }
    }
    return false;
  }
}
