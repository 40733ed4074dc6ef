package io.concordkv.node.intent;

import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.command.Command;
import io.concordkv.txn.StepResult;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The result of an applied step, and its changes of keys.
///
/// @param writes the mutations that `changes` has the outcomes of
/// @param withSums the step with puts in place of its adds, or null if the step in the log applies
///   as it is
public record AppliedStep(
    StepResult result,
    MvccStore.Applied changes,
    List<Mutation> writes,
    Command.@Nullable TransactionStep withSums) {

  AppliedStep as(Command.TransactionStep step) {
    return new AppliedStep(result, changes, writes, step);
  }
}
