package io.concordkv.embedded.map;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// Iterates over a map in pages. Each page is one scan, so no cursor stays open between two calls
/// and a loop may end anywhere. Pages grow, so that a short loop reads little.
final class PagedIterator<T> implements Iterator<T> {
  private static final int FIRST_PAGE_PAIRS = 16;
  private static final int MAX_PAGE_PAIRS = 4096;
  private static final int MAX_PAGE_BYTES = 1 << 20;

  private final MapSource source;
  private final Order order;
  private final boolean readsValues;
  private final BiFunction<Bytes, Bytes, T> decoder;
  private final ArrayDeque<Map.Entry<Bytes, Bytes>> page = new ArrayDeque<>();

  /// The keys after the page; null after the last page.
  private @Nullable MapBounds unread;

  /// The size of the next page. It doubles with each page.
  private int pagePairs = FIRST_PAGE_PAIRS;

  /// The key that [#remove] deletes, or null.
  private @Nullable Bytes removable;

  /// @param readsValues if not, `decoder` receives empty values
  /// @param decoder makes an element from a stored key and its value
  PagedIterator(
      MapSource source,
      MapBounds bounds,
      Order order,
      boolean readsValues,
      BiFunction<Bytes, Bytes, T> decoder) {
    this.source = source;
    this.order = order;
    this.readsValues = readsValues;
    this.decoder = decoder;
    unread = bounds;
  }

  /// The default of a collection would count the entries first, and fail if their number changes.
  static <T> Spliterator<T> spliterator(Iterator<T> elements) {
    return Spliterators.spliteratorUnknownSize(
        elements, Spliterator.ORDERED | Spliterator.NONNULL | Spliterator.CONCURRENT);
  }

  @Override
  public boolean hasNext() {
    if (page.isEmpty() && unread != null) {
      read(unread);
    }
    return !page.isEmpty();
  }

  private void read(MapBounds bounds) {
    try (var cursor = source.scan(bounds.range(), order)) {
      for (long bytes = 0; page.size() < pagePairs && bytes < MAX_PAGE_BYTES; ) {
        if (!cursor.next()) {
          unread = null;
          return;
        }
        var pair = Map.entry(cursor.key(), readsValues ? cursor.value() : Bytes.EMPTY);
        page.add(pair);
        bytes += pair.getKey().length() + pair.getValue().length();
      }
    } catch (RuntimeException | Error failed) {
      page.clear(); // the next call reads the same page again
      throw failed;
    }
    var last = page.getLast().getKey();
    unread = order == Order.ASCENDING ? bounds.above(last, false) : bounds.below(last, false);
    pagePairs = Math.min(2 * pagePairs, MAX_PAGE_PAIRS);
  }

  @Override
  public T next() {
    if (!hasNext()) {
      throw new NoSuchElementException("the map has no more entries");
    }
    var pair = page.remove();
    removable = pair.getKey();
    return decoder.apply(pair.getKey(), pair.getValue());
  }

  @Override
  public void remove() {
    if (removable == null) {
      throw new IllegalStateException("remove() needs a call of next() before it");
    }
    source.write(new WriteBatch().delete(removable));
    removable = null;
  }
}
