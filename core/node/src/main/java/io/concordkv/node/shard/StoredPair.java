package io.concordkv.node.shard;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.store.StoredRow;
import io.concordkv.node.auth.StoredAuth;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.intent.TransactionKeys;
import io.concordkv.node.journal.JournalKeys;
import io.concordkv.node.table.Member;
import io.concordkv.node.table.ShardKeys;
import io.concordkv.raft.SnapshotMark;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The meaning of a pair in a shard's engine, for tools that print a store or a snapshot.
public sealed interface StoredPair {
  /// A member of the cluster; null if the engine has deleted it.
  record OfMember(long id, @Nullable Member member) implements StoredPair {}

  /// A removed member, whose id is never reused.
  ///
  /// @param released whether it is no longer needed
  record Removed(long id, boolean released) implements StoredPair {}

  /// The applied position; null if the engine has deleted it.
  record Applied(@Nullable SnapshotMark mark) implements StoredPair {}

  /// A user, a role, or the state of authentication, without secrets.
  ///
  /// @param what the kind and the name
  record OfUsers(String what) implements StoredPair {}

  /// A row of the shard map.
  ///
  /// @param what a description of the row
  record OfShardMap(String what) implements StoredPair {}

  /// An intent, a transaction record, or the outcome of a commit.
  ///
  /// @param what the kind and the transaction
  record OfTransactions(String what) implements StoredPair {}

  /// A row of the journal or of a copy.
  ///
  /// @param what the kind and the number, without the content: it may have hashes of passwords
  record OfJournal(String what) implements StoredPair {}

  /// A row of a keyspace.
  record OfKeyspace(StoredRow row) implements StoredPair {}

  /// A pair that this release does not know.
  record Unknown() implements StoredPair {}

  /// @param value null if the engine has deleted the pair
  static StoredPair read(Bytes key, @Nullable Bytes value) {
    if (key.equals(ShardKeys.APPLIED)) {
      return new Applied(value == null ? null : ShardKeys.decodeApplied(value));
    }
    if (ShardKeys.ALL_MEMBERS.contains(key) && key.length() == ShardKeys.MEMBER_KEY_BYTES) {
      return new OfMember(
          ShardKeys.memberId(key), value == null ? null : ShardKeys.decodeMember(value));
    }
    if (ShardKeys.ALL_REMOVED.contains(key)) {
      return new Removed(ShardKeys.removedId(key), ShardKeys.RELEASED.equals(value));
    }
    var auth = StoredAuth.describe(key);
    if (auth != null) {
      return new OfUsers(auth);
    }
    if (ShardKeys.SHARD_MAP.contains(key)) {
      return new OfShardMap(
          ShardMap.describe(new ShardMapUpdate.Row(key, value == null ? Bytes.EMPTY : value)));
    }
    var transactions = TransactionKeys.describe(key);
    if (transactions != null) {
      return new OfTransactions(transactions);
    }
    var journal = JournalKeys.describe(key);
    if (journal != null) {
      return new OfJournal(journal);
    }
    var row = StoredRow.read(key, value);
    return row == null ? new Unknown() : new OfKeyspace(row);
  }

  /// Passes on the pairs of a chunk of a snapshot. Throws if its checksum does not match.
  static void readChunk(Bytes chunk, BiConsumer<Bytes, Bytes> target) {
    PairStream.read(chunk, target);
  }
}
