package io.concordkv.sim.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.node.transaction.LockKeysRequest;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionRank;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The locks that a client takes before it reads accounts.
final class AccountLocks {
  private static final long TIMEOUT_MILLIS = 2000;
  private static final List<Priority> CLASSES =
      List.of(Priority.LOW, Priority.NORMAL, Priority.HIGH);

  final Priority priority;

  /// Whether the client locks the last account first.
  final boolean reversed;

  /// The accounts that the client has tried to lock.
  final TreeSet<ShardKey> tried = new TreeSet<>();

  /// The id of the node that gets all requests for locks, unless it is down.
  long gateway;

  @Nullable TransactionRank rank;

  AccountLocks(SplittableRandom chance) {
    priority = CLASSES.get(chance.nextInt(CLASSES.size()));
    reversed = chance.nextBoolean();
  }

  /// @param keyspace the keyspace of the account
  LockKeysRequest request(int keyspace, ShardKey key) {
    var write = new Operation.DeleteRange(Span.of(Bytes.of(key.key())), false);
    var part =
        new CommitRequest.Part(keyspace, Principal.NOBODY, List.of(), List.of(), List.of(write));
    return new LockKeysRequest(List.of(part), priority, rank, TIMEOUT_MILLIS);
  }
}
