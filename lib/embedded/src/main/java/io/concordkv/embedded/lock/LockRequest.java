package io.concordkv.embedded.lock;

import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import java.util.function.Consumer;

/// The request of a transaction for a lock.
///
/// @param transaction its number, which is its age
/// @param validation writes that must not have happened before the lock was granted
/// @param reply receives the outcome, once and on the loop: [Outcome.Done] when the lock is granted
///   and all earlier writes are visible
public record LockRequest(
    long transaction, LockScope scope, ValidationSet validation, Consumer<Outcome> reply) {}
