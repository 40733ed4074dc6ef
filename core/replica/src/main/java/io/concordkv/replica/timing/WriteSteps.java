package io.concordkv.replica.timing;

/// The time that a log entry spent in each step on this member.
///
/// @param appendedNanos the time of its arrival in the log, by the monotonic clock
/// @param diskNanos from then until this member had synced it, or until its commit
/// @param quorumNanos from then until its commit
/// @param applyNanos from its commit until its result was known
public record WriteSteps(long appendedNanos, long diskNanos, long quorumNanos, long applyNanos) {}
