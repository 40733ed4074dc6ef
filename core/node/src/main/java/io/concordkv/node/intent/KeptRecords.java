package io.concordkv.node.intent;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.command.Command;
import io.concordkv.txn.TransactionId;
import java.util.List;

/// Transaction records that a shard keeps for the case that a coordinator is dropped:
///
/// - A *copy* proves that a transaction of another shard has committed.
/// - A *fence* names the version of the shard map that a leader needs for work on transactions.
///
/// A `decide` entry without a part stores them. Their only participant is shard 0, as stored by
/// format 3.
public final class KeptRecords {
  private static final long NO_SHARD = 0;
  private static final List<Long> PARTICIPANTS = List.of(NO_SHARD);

  /// Fences come before this id, and copies do not.
  static final TransactionId FIRST_COPY = new TransactionId(NO_SHARD + 1, 0, 0);

  private KeptRecords() {}

  /// The id of the record of a fence.
  public static TransactionId fence(long mapVersion) {
    return new TransactionId(NO_SHARD, 0, mapVersion);
  }

  public static boolean isFence(TransactionId id) {
    return id.shard() == NO_SHARD;
  }

  /// The entry that stores a copy or a fence.
  public static Command.Decide entry(TransactionId id) {
    var nothing = new Operation.GuardedCommit(List.of(), List.of(), List.of());
    return new Command.Decide(id, PARTICIPANTS, Bytes.EMPTY, false, false, nothing, false);
  }

  /// Whether a record with these participants is a copy or a fence.
  public static boolean isKept(List<Long> participants) {
    return participants.equals(PARTICIPANTS);
  }
}
