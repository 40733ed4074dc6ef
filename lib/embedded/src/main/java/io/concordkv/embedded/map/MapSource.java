package io.concordkv.embedded.map;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Snapshot;
import io.concordkv.embedded.Transaction;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The store, transaction or snapshot that a map reads and writes.
sealed interface MapSource {
  ConcordDb db();

  @Nullable Bytes get(Bytes key);

  Cursor scan(KeyRange range, Order order);

  long count(KeyRange range);

  void write(WriteBatch batch);

  /// Replaces a value atomically. `change` may run several times; its last run counts.
  void update(Bytes key, UnaryOperator<@Nullable Bytes> change);

  record OfStore(ConcordDb db) implements MapSource {
    @Override
    public @Nullable Bytes get(Bytes key) {
      return db.get(key);
    }

    @Override
    public Cursor scan(KeyRange range, Order order) {
      return db.scan(range, order);
    }

    @Override
    public long count(KeyRange range) {
      return db.count(range);
    }

    @Override
    public void write(WriteBatch batch) {
      db.write(batch);
    }

    @Override
    public void update(Bytes key, UnaryOperator<@Nullable Bytes> change) {
      var _ = db.update(key, change);
    }
  }

  record OfTransaction(ConcordDb db, Transaction tx) implements MapSource {
    @Override
    public @Nullable Bytes get(Bytes key) {
      return tx.get(key);
    }

    @Override
    public Cursor scan(KeyRange range, Order order) {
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
    public void write(WriteBatch batch) {
      for (var change : batch.changes()) {
        switch (change) {
          case WriteBatch.Change.Put(var key, var value) -> tx.put(key, value);
          case WriteBatch.Change.Delete(var key) -> tx.delete(key);
          case WriteBatch.Change.DeleteRange(var range) -> tx.deleteRange(range);
        }
      }
    }

    @Override
    public void update(Bytes key, UnaryOperator<@Nullable Bytes> change) {
      var _ = tx.update(key, change);
    }
  }

  record OfSnapshot(ConcordDb db, Snapshot snapshot) implements MapSource {
    @Override
    public @Nullable Bytes get(Bytes key) {
      return snapshot.get(key);
    }

    @Override
    public Cursor scan(KeyRange range, Order order) {
      return snapshot.scan(range, order);
    }

    @Override
    public long count(KeyRange range) {
      return snapshot.count(range);
    }

    @Override
    public void write(WriteBatch batch) {
      throw new UnsupportedOperationException("the map of a snapshot is read-only");
    }

    @Override
    public void update(Bytes key, UnaryOperator<@Nullable Bytes> change) {
      write(new WriteBatch());
    }
  }
}
