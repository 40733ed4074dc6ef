package io.concordkv.node.transaction;

import io.concordkv.node.api.Reply;
import io.concordkv.txn.TransactionRank;
import java.util.List;
import java.util.function.Consumer;

/// Atomic commits over several keyspaces. Any thread may call it. Replies run on the loop of the
/// node and must not block.
public interface Transactions {
  /// The number of keyspaces that a commit may write or compare.
  int MAX_PARTS = 16;

  /// The number of shards that a commit may write or compare. A commit that waits for locks takes
  /// them one after the other.
  int MAX_SHARDS = 128;

  /// Applies the writes of all parts if all their conditions hold, and otherwise none. The node
  /// repeats attempts that meet locks until the time of the request ends. The first failed shard
  /// determines the result, so a client's commit needs a [CheckedCommit] around this call.
  ///
  /// Fails with these codes, among others:
  /// - `LOCK_TIMEOUT`: other transactions held the keys for the whole time. Nothing was written.
  /// - `UNHEALTHY`: the message names a shard that is unavailable. Nothing was written.
  /// - `TIMEOUT`: the outcome is unknown. Send the same request again with
  ///   [CommitRequest#sentAgain()]: it never takes effect twice.
  void commit(CommitRequest request, Reply<CommitOutcome> reply);

  /// Locks keys for a transaction before its commit, so that other transactions wait. The response
  /// has the rank, which the commit needs: it ends the locks. So does [#release], 5 s without a
  /// call, and a duration of 30 s.
  ///
  /// The locks are hints. A commit checks all its conditions again, also if locks were lost.
  ///
  /// Fails with these codes, among others:
  /// - `LOCK_HELD`: another transaction held a lock for the whole time. Earlier locks remain.
  /// - `DEADLOCK`: the transaction has lost all its locks, because it would have waited for ever.
  void lock(LockKeysRequest request, Reply<TransactionRank> reply);

  /// Ends the locks of a transaction that does not commit.
  void release(TransactionRank rank);

  /// The transactions that hold locks in the shards which this node leads.
  void list(Reply<List<OpenTransaction>> reply);

  /// Reports commits that have blocked keys for 5 s in the shards which this node leads, one line
  /// for each coordinator, every 30 s.
  default void observeBlocked(Consumer<String> observer) {}
}
