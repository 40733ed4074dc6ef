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
  /// @param shard the shard of the condition; 0: unknown
  /// @param condition the index of the condition in its part; -1: unknown
  record Failed(long shard, int condition) implements AttemptResult {}

  /// As [Failed], for an error other than a false condition.
  record Refused(ErrorCode code) implements AttemptResult {}

  /// As [Refused]: another run of the block has committed, and has stored this result.
  record Repeated(Bytes result) implements AttemptResult {}

  /// As [Committed], for a single add.
  record Added(long sum) implements AttemptResult {}

  /// This attempt has ended without an effect, because another transaction has locked a key. Before
  /// the finalization of format 11, other members also send it for [Interrupted].
  record Again() implements AttemptResult {}

  /// This attempt has ended without an effect, because of a late vote, a split or a new leader.
  /// That is no conflict: the reads of the transaction may still be valid.
  record Interrupted() implements AttemptResult {}

  /// The coordinator lost its leadership while it decided. The attempt may still commit.
  record Unknown() implements AttemptResult {}
}
