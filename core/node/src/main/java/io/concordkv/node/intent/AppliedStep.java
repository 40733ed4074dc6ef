package io.concordkv.node.intent;

import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.txn.StepResult;
import java.util.List;

/// The result of an applied step, and its changes of keys.
///
/// @param writes the mutations that `changes` has the outcomes of
public record AppliedStep(StepResult result, MvccStore.Applied changes, List<Mutation> writes) {
  /// A step that changes no key.
  public AppliedStep(StepResult result, MvccStore.Applied changes) {
    this(result, changes, List.of());
  }
}
