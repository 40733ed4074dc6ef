package io.concordkv.embedded.lock;

import java.time.Duration;

/// Limits of the locks in a store.
///
/// @param timeout how long a transaction or a write waits for a lock
/// @param maxPerTransaction the number of locks that one transaction can hold
/// @param maxTotal the number of locks that all transactions together can hold
public record LockConfig(
    Duration timeout, DeadlockPolicy deadlocks, int maxPerTransaction, int maxTotal) {}
