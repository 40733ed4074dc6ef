package io.concordkv.node.intent;

import io.concordkv.base.Bytes;
import io.concordkv.node.command.CommitKey;
import io.concordkv.storage.engine.WriteBatch;
import org.jspecify.annotations.Nullable;

/// The outcomes of a shard's commits, by their generated keys. Each change also adds its rows to a
/// batch.
///
/// A full table drops its oldest key. A resent request tells its age, so the leader notices that
/// its key may be gone ([OutcomeWindow]). A first request does not, but it can only follow the
/// decision about a resent one. So these decisions have a table of their own, which leaders never
/// let overflow.
public final class StoredOutcomes {
  final CommitOutcomes ofFirstRequests = new CommitOutcomes();
  final CommitOutcomes ofResends = new CommitOutcomes();

  private CommitOutcomes table(boolean resends) {
    return resends ? ofResends : ofFirstRequests;
  }

  private CommitOutcomes tableWith(Bytes key) {
    return table(ofResends.find(key) != null);
  }

  public boolean isEmpty() {
    return ofFirstRequests.isEmpty() && ofResends.isEmpty();
  }

  /// Whether the table of resent commits has rows, which releases before format 15 misread.
  public boolean hasResends() {
    return !ofResends.isEmpty();
  }

  /// Whether there is room for the outcomes of all resent commits that can be under way.
  public boolean acceptsResends() {
    return ofResends.size() <= OutcomeWindow.NEARLY_FULL;
  }

  long memoryBytes() {
    return CommitOutcomes.ENTRY_BYTES * (ofFirstRequests.size() + ofResends.size());
  }

  /// Whether the commit with this key took effect, or null if its outcome is unknown.
  @Nullable Boolean find(Bytes key) {
    return key.isEmpty() ? null : tableWith(key).find(key);
  }

  /// The result of the single add with this key, or null if there is none.
  @Nullable Long sum(Bytes key) {
    return tableWith(key).sum(key);
  }

  /// Whether another request has used this key.
  boolean isReused(CommitKey key) {
    return tableWith(key.request()).isOfOther(key.request(), key.fingerprint());
  }

  /// Stores the outcome of the decision in the log entry `index`.
  ///
  /// @param resend whether it belongs to the table of resent commits
  /// @param sum the result of a single add; null for other commits
  void add(
      Bytes idempotencyKey,
      boolean resend,
      long index,
      boolean committed,
      @Nullable Long sum,
      WriteBatch batch) {
    // A copy may keep a key for longer than its source.
    if (idempotencyKey.isEmpty() || find(idempotencyKey) != null) {
      return;
    }
    makeRoom(resend, batch);
    var key = CommitKey.of(idempotencyKey);
    table(resend).add(key.request(), index, committed, sum, key.fingerprint());
    batch.put(
        TransactionKeys.withSum(TransactionKeys.outcome(resend, index), sum),
        TransactionKeys.encode(key, committed));
  }

  /// Adds a stored row.
  void add(Bytes key, Bytes value) {
    table(TransactionKeys.isOfResend(key))
        .add(
            value.slice(0, CommitOutcomes.KEY_BYTES),
            TransactionKeys.outcomeIndex(key),
            value.at(CommitOutcomes.KEY_BYTES) != 0,
            TransactionKeys.sum(key),
            TransactionKeys.fingerprint(value));
  }

  /// Drops the oldest keys if the table is full.
  void makeRoom(boolean resends, WriteBatch batch) {
    if (table(resends).size() == CommitOutcomes.MAX_KEYS) {
      removeUpTo(resends, table(resends).oldest(), batch);
    }
  }

  /// Deletes the outcomes of the decisions up to `index`.
  void removeUpTo(long index, WriteBatch batch) {
    removeUpTo(false, index, batch);
    removeUpTo(true, index, batch);
  }

  private void removeUpTo(boolean resends, long index, WriteBatch batch) {
    var table = table(resends);
    if (!table.isEmpty() && table.oldest() <= index) {
      table.removeUpTo(index);
      batch.deleteRange(TransactionKeys.outcomesUpTo(resends, index));
    }
  }
}
