package io.concordkv.node.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.txn.TransactionRank;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The final outcome of a commit. Later attempts of the same transaction pass its `rank` on, so
/// that they keep their place in the queues for locks.
public sealed interface CommitOutcome {
  TransactionRank rank();

  /// All writes take effect. Later linearizable reads see them in every keyspace.
  ///
  /// @param revisions only of a commit without writes: for each shard a revision. The values of all
  ///   compared keys at these revisions existed together, at one point in time during the commit.
  ///   Empty if they are unknown
  /// @param sum the new value after a single add; null for other commits, and if it is unknown
  record Committed(TransactionRank rank, Map<Long, Long> revisions, @Nullable Long sum)
      implements CommitOutcome {
    public Committed {
      revisions = Collections.unmodifiableMap(new TreeMap<>(revisions));
    }
  }

  /// Another run of the block has committed with this result, so nothing was written. Without a
  /// result, the commit fails with `ALREADY_COMMITTED` instead.
  record Repeated(TransactionRank rank, Bytes result) implements CommitOutcome {}

  /// A condition was false, so nothing was written.
  ///
  /// @param keyspace the keyspace of the condition, or 0 if it is unknown because an earlier
  ///   request with the same idempotency key failed
  /// @param condition the place of the condition in its part, reads before compares, or -1 if it is
  ///   unknown
  record Failed(TransactionRank rank, int keyspace, int condition) implements CommitOutcome {}
}
