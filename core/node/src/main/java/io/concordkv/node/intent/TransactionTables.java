package io.concordkv.node.intent;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Mutation;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.txn.TransactionId;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The intents, transaction records and outcomes of a shard in memory. Each change also adds its
/// rows to a batch.
final class TransactionTables {
  /// The objects of an intent or a record.
  static final long ENTRY_BYTES = 400;

  private static final Comparator<TransactionId> ORDER =
      Comparator.comparingLong(TransactionId::shard)
          .thenComparingLong(TransactionId::term)
          .thenComparingLong(TransactionId::number);

  private final TreeMap<TransactionId, Intent> intents = new TreeMap<>(ORDER);
  private final TreeMap<TransactionId, DecisionRecord> records = new TreeMap<>(ORDER);

  /// The ids of the [KeptRecords], which `records` does not have.
  private final TreeSet<TransactionId> kept = new TreeSet<>(ORDER);

  final StoredOutcomes outcomes = new StoredOutcomes();
  final WriteResults results = new WriteResults();
  private final IntentLocks locks;

  /// The size of all intents.
  private long intentBytes;

  /// @param leaseKeys returns the keys of a lease
  TransactionTables(LongFunction<List<Bytes>> leaseKeys) {
    locks = new IntentLocks(leaseKeys);
  }

  /// Reads the tables in `view`. Blocks.
  static TransactionTables read(View view, LongFunction<List<Bytes>> leaseKeys) {
    var tables = new TransactionTables(leaseKeys);
    for (var range : TransactionKeys.OF_COMMITS) {
      try (var cursor = view.scan(range, Order.ASCENDING)) {
        while (cursor.next()) {
          tables.add(cursor.key().detached(), cursor.value().detached());
        }
      }
    }
    tables.results.read(view);
    return tables;
  }

  private void add(Bytes key, Bytes value) {
    if (TransactionKeys.INTENTS.contains(key)) {
      add(TransactionKeys.decodeIntent(key, value));
    } else if (TransactionKeys.RECORDS.contains(key)) {
      add(TransactionKeys.transaction(key), TransactionKeys.decodeRecord(value));
    } else {
      outcomes.add(key, value);
    }
  }

  private void add(Intent intent) {
    intents.put(intent.transaction(), intent);
    intentBytes += intent.bytes();
    locks.add(intent);
  }

  private void add(TransactionId transaction, DecisionRecord record) {
    if (KeptRecords.isKept(record.participants())) {
      kept.add(transaction);
    } else {
      records.put(transaction, record);
    }
  }

  boolean isEmpty() {
    return intents.isEmpty() && records.isEmpty() && kept.isEmpty() && outcomes.isEmpty();
  }

  boolean hasIntents() {
    return !intents.isEmpty();
  }

  @Nullable Intent intent(TransactionId transaction) {
    return intents.get(transaction);
  }

  Set<TransactionId> intents() {
    return Collections.unmodifiableSet(intents.keySet());
  }

  /// The approximate size in memory. An intent is there decoded, and with its locks.
  long memoryBytes() {
    return 2 * intentBytes
        + ENTRY_BYTES * (intents.size() + records.size())
        + outcomes.memoryBytes()
        + results.memoryBytes();
  }

  IntentLocks locks() {
    return locks;
  }

  /// Adds an intent unless the shard has too many.
  ///
  /// @return whether it was added
  boolean add(Intent intent, Bytes row, WriteBatch batch) {
    if (intents.size() >= TransactionLimits.MAX_INTENTS
        || intentBytes + intent.bytes() > TransactionLimits.MAX_INTENT_BYTES) {
      return false;
    }
    add(intent);
    batch.put(TransactionKeys.intent(intent.transaction()), row);
    return true;
  }

  void remove(Intent intent, WriteBatch batch) {
    intents.remove(intent.transaction());
    intentBytes -= intent.bytes();
    locks.remove(intent);
    batch.delete(TransactionKeys.intent(intent.transaction()));
  }

  Set<TransactionId> records() {
    return Collections.unmodifiableSet(records.keySet());
  }

  @Nullable DecisionRecord record(TransactionId transaction) {
    return records.get(transaction);
  }

  void addRecord(TransactionId transaction, DecisionRecord record, WriteBatch batch) {
    add(transaction, record);
    batch.put(TransactionKeys.record(transaction), TransactionKeys.encode(record));
  }

  void removeRecord(TransactionId transaction, WriteBatch batch) {
    if (records.remove(transaction) != null || kept.remove(transaction)) {
      batch.delete(TransactionKeys.record(transaction));
    }
  }

  Set<TransactionId> copies() {
    return Collections.unmodifiableSet(kept.tailSet(KeptRecords.FIRST_COPY));
  }

  long fence() {
    var highest = kept.lower(KeptRecords.FIRST_COPY);
    return highest == null ? 0 : highest.number();
  }

  /// Outcomes expire by the log of this shard. Those of one entry differ by their idempotency keys.
  void inherit(Bytes key, Bytes value, long index, WriteBatch batch) {
    if (WriteResults.ROWS.contains(key)) {
      var own = WriteResults.imported(key, value, index, true);
      results.add(key, own);
      batch.put(key, own);
      return;
    }
    if (TransactionKeys.OUTCOMES.contains(key)) {
      outcomes.makeRoom(TransactionKeys.isOfResend(key), batch);
    }
    var own = TransactionKeys.imported(key, value, index);
    add(own, value);
    batch.put(own, value);
  }

  /// A transaction whose intent excludes `mutation`; null if there is none.
  ///
  /// @param ignored accepts the transactions whose intents do not count
  @Nullable TransactionId holder(Predicate<TransactionId> ignored, Mutation mutation) {
    return intents.isEmpty() ? null : locks.holder(ignored, mutation);
  }
}
