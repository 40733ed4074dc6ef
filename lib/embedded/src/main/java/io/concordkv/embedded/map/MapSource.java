package io.concordkv.embedded.map;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.CodecGuard;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.Snapshot;
import io.concordkv.embedded.Transaction;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The store, transaction or snapshot that a map reads and writes.
///
/// Calls check the map's codecs. Reads of entries check again afterwards, because another thread
/// may have written the first entry in between.
sealed interface MapSource {
  ConcordDb db();

  CodecGuard guard();

  /// Throws an [IllegalArgumentException] if the visible entries have other codecs.
  void check();

  @Nullable Bytes getUnchecked(Bytes key);

  Cursor scanUnchecked(KeyRange range, Order order);

  void writeUnchecked(WriteBatch batch);

  default @Nullable Bytes get(Bytes key) {
    check();
    var value = getUnchecked(key);
    check();
    return value;
  }

  default Cursor scan(KeyRange range, Order order) {
    check();
    var cursor = scanUnchecked(range, order);
    try {
      check();
      return cursor;
    } catch (RuntimeException | Error failed) {
      cursor.close();
      throw failed;
    }
  }

  long count(KeyRange range);

  /// Writes a batch that has either only puts or only deletions.
  default void write(WriteBatch batch) {
    check();
    writeUnchecked(batch);
  }

  /// Replaces a value atomically. `change` may run several times; its last run counts.
  void update(Bytes key, UnaryOperator<@Nullable Bytes> change);

  record OfStore(ConcordDb db, CodecGuard guard) implements MapSource {
    @Override
    public void check() {
      guard.check();
    }

    @Override
    public @Nullable Bytes getUnchecked(Bytes key) {
      return db.get(key);
    }

    @Override
    public Cursor scanUnchecked(KeyRange range, Order order) {
      return db.scan(range, order);
    }

    @Override
    public long count(KeyRange range) {
      check();
      return db.count(range);
    }

    @Override
    public void writeUnchecked(WriteBatch batch) {
      if (!batch.changes().isEmpty()
          && batch.changes().getFirst() instanceof WriteBatch.Change.Put) {
        guard.put(batch);
      } else {
        db.write(batch);
      }
    }

    @Override
    public void update(Bytes key, UnaryOperator<@Nullable Bytes> change) {
      var _ =
          db.transact(
              Isolation.SNAPSHOT,
              tx -> {
                new OfTransaction(db, guard, tx).update(key, change);
                return true;
              });
    }
  }

  record OfTransaction(ConcordDb db, CodecGuard guard, Transaction tx) implements MapSource {
    @Override
    public void check() {
      guard.check(tx);
    }

    @Override
    public @Nullable Bytes getUnchecked(Bytes key) {
      return tx.get(key);
    }

    @Override
    public Cursor scanUnchecked(KeyRange range, Order order) {
      return tx.scan(range, order);
    }

    @Override
    public long count(KeyRange range) {
      long count = 0;
      try (var cursor = scan(range, Order.ASCENDING)) {
        while (cursor.next()) {
          count++;
        }
      }
      return count;
    }

    @Override
    public void writeUnchecked(WriteBatch batch) {
      for (var change : batch.changes()) {
        switch (change) {
          case WriteBatch.Change.Put(var key, var value) -> {
            guard.beforePut(tx);
            tx.put(key, value);
          }
          case WriteBatch.Change.Delete(var key) -> tx.delete(key);
          case WriteBatch.Change.DeleteRange(var range) -> tx.deleteRange(range);
        }
      }
    }

    @Override
    public void update(Bytes key, UnaryOperator<@Nullable Bytes> change) {
      var _ =
          tx.update(
              key,
              stored -> {
                check();
                var next = change.apply(stored);
                if (next != null) {
                  guard.beforePut(tx);
                }
                return next;
              });
    }
  }

  record OfSnapshot(ConcordDb db, CodecGuard guard, Snapshot snapshot) implements MapSource {
    @Override
    public void check() {
      guard.check(snapshot);
    }

    @Override
    public @Nullable Bytes getUnchecked(Bytes key) {
      return snapshot.get(key);
    }

    @Override
    public Cursor scanUnchecked(KeyRange range, Order order) {
      return snapshot.scan(range, order);
    }

    @Override
    public long count(KeyRange range) {
      check();
      return snapshot.count(range);
    }

    @Override
    public void writeUnchecked(WriteBatch batch) {
      throw new UnsupportedOperationException("the map of a snapshot is read-only");
    }

    @Override
    public void update(Bytes key, UnaryOperator<@Nullable Bytes> change) {
      write(new WriteBatch());
    }
  }
}
