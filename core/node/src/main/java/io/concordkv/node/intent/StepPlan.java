package io.concordkv.node.intent;

import io.concordkv.mvcc.Mutation;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.txn.StepResult;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The preparation of a step of a transaction, before stored values are read.
///
/// @param result the result if it is already known; the step then changes no key
/// @param reads the changes whose stored values the step needs
public record StepPlan(
    CommandEnvelope envelope, @Nullable StepResult result, List<Mutation> reads) {}
