package io.concordkv.mvcc;

/// A replicated change of a keyspace. It is fully determined before it is proposed: applying it
/// reads no clock and no random number.
public sealed interface Mutation
    permits Operation.Put,
        Operation.DeleteRange,
        Operation.GuardedCommit,
        Mutation.Compact,
        Mutation.GrantLease,
        Mutation.RevokeLease {
  /// Makes revisions below `revision` unreadable.
  record Compact(long revision) implements Mutation {}

  record GrantLease(long id, long ttlSeconds) implements Mutation {}

  /// Ends a lease and deletes its keys, in one revision.
  record RevokeLease(long id) implements Mutation {}
}
