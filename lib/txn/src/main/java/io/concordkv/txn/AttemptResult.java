package io.concordkv.txn;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import java.util.List;

/// The result of a [CommitAttempt].
public sealed interface AttemptResult {
  /// The transaction has committed, in this attempt or in an earlier one.
  ///
  /// @param revisions only of an attempt without writes: the revision of each shard at a time when
  ///   all its keys were locked. So the values of its keys at these revisions existed together.
  ///   Empty if they are unknown
  record Committed(List<ShardRevision> revisions) implements AttemptResult {
    public Committed {
      revisions = List.copyOf(revisions);
    }
  }

  record ShardRevision(long shard, long revision) {}

  /// A condition is false. No attempt with this idempotency key will ever commit.
  ///
  /// @param shard the shard of the condition, or 0 if it is unknown
  /// @param condition the index of the condition in its part; -1: unknown
  record Failed(long shard, int condition) implements AttemptResult {}

  /// The transaction has failed with an error other than a false condition. No attempt with this
  /// idempotency key will ever commit.
  record Refused(ErrorCode code) implements AttemptResult {}

  /// This attempt is refused, because another run of the block has committed and has stored this
  /// result.
  record Repeated(Bytes result) implements AttemptResult {}

  /// A transaction with a single add has committed, with this sum.
  record Added(long sum) implements AttemptResult {}

  /// This attempt has ended without an effect, because another transaction has locked a key.
  record Again() implements AttemptResult {}

  /// This attempt has ended without an effect, because of a late vote, a split or a new leader.
  /// That is no conflict: the reads of the transaction may still be valid.
  record Interrupted() implements AttemptResult {}

  /// The coordinator lost its leadership while it decided. The attempt may still commit.
  record Unknown() implements AttemptResult {}
}
