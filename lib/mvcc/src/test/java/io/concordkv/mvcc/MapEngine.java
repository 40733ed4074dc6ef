package io.concordkv.mvcc;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.env.FileException;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.EngineSizes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.Replacement;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A simple, slow engine: a map that is copied for the first view after a write. It counts open
/// views, so that tests detect leaks.
public final class MapEngine implements Engine {
  private TreeMap<Bytes, Bytes> map = new TreeMap<>();
  private boolean shared;
  private long mark;
  private int openViews;

  /// The steps of cursors and the gets, and the length of the values that they gave out.
  public long readRows;

  public long readBytes;

  public int openViews() {
    return openViews;
  }

  public NavigableMap<Bytes, Bytes> content() {
    return map;
  }

  /// Creates an engine with the same content.
  public MapEngine copy() {
    var copy = new MapEngine();
    copy.map.putAll(map);
    return copy;
  }

  @Override
  public void write(WriteBatch batch) {
    if (shared) {
      map = new TreeMap<>(map);
      shared = false;
    }
    for (var change : batch.changes()) {
      switch (change) {
        case WriteBatch.Change.Put put -> map.put(put.key(), put.value());
        case WriteBatch.Change.Delete delete -> map.remove(delete.key());
        case WriteBatch.Change.DeleteRange(var range) -> map.keySet().removeIf(range::contains);
      }
    }
    mark = Math.max(mark, batch.mark());
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    return counted(map.get(key));
  }

  private @Nullable Bytes counted(@Nullable Bytes value) {
    readRows++;
    readBytes += value == null ? 0 : value.length();
    return value;
  }

  @Override
  public Cursor scan(KeyRange range, Order order) {
    return new MapCursor(map, range, order, this);
  }

  @Override
  public View view() {
    shared = true;
    openViews++;
    var frozen = map;
    return new View() {
      private boolean closed;

      @Override
      public @Nullable Bytes get(Bytes key) {
        Check.that(!closed, "a closed view is not read");
        return counted(frozen.get(key));
      }

      @Override
      public Cursor scan(KeyRange range, Order order) {
        Check.that(!closed, "a closed view is not read");
        return new MapCursor(frozen, range, order, MapEngine.this);
      }

      @Override
      public void close() {
        Check.that(!closed, "a view is closed once");
        closed = true;
        openViews--;
      }
    };
  }

  @Override
  public void sync() {}

  @Override
  public void flush() {}

  @Override
  public void checkpoint(String directory, Runnable done, Consumer<FileException> full) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Replacement replacement() {
    throw new UnsupportedOperationException();
  }

  /// Takes over the content of `other`, like an installed snapshot.
  public void replaceWith(MapEngine other) {
    map = new TreeMap<>(other.map);
    shared = false;
  }

  @Override
  public void replaceWith(Replacement replacement, long mark, Runnable done) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long durableMark() {
    return mark;
  }

  @Override
  public long mark() {
    return mark;
  }

  @Override
  public boolean stalled() {
    return false;
  }

  @Override
  public long count() {
    return map.size();
  }

  @Override
  public EngineSizes sizes() {
    return new EngineSizes(0, 0, 0);
  }

  @Override
  public void close() {}
}
