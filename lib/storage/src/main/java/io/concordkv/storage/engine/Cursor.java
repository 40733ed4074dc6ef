package io.concordkv.storage.engine;

import io.concordkv.base.Bytes;
import java.util.Iterator;
import java.util.Map;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/// An iterator over pairs. It starts before the first one, and can be traversed once: with
/// [#next()], in a `for` loop, or as a [#stream()].
public interface Cursor extends AutoCloseable, Iterable<Map.Entry<Bytes, Bytes>> {
  /// The least length of a [#valueHead()] that is not the whole value.
  int HEAD_BYTES = 32;

  /// Goes to the next pair; false at the end.
  boolean next();

  /// Advances to the first entry at or after `key` in the cursor's order and range. Returns false
  /// if there is none. `key` must not precede the current entry.
  boolean seek(Bytes key);

  /// The current key. Valid only after [#next()] or [#seek] has returned true.
  Bytes key();

  /// The value of the current pair. It may be a window into a page or block of many pairs, which
  /// stays in memory as long as the value. To keep a value for long, copy it with
  /// [Bytes#detached()].
  Bytes value();

  /// The beginning of the current value. Unlike [#value()], it need not read a value file.
  default Bytes valueHead() {
    return value();
  }

  /// The length of the current value, at the cost of [#valueHead()].
  default int valueLength() {
    return value().length();
  }

  /// The pairs after the current one. The cursors of an embedded store also include the pair that
  /// [#seek] has just found. The iterator closes the cursor after the last pair.
  @Override
  default Iterator<Map.Entry<Bytes, Bytes>> iterator() {
    return new CursorIterator(this);
  }

  /// The pairs of [#iterator()] as an ordered stream. Closing it closes the cursor.
  default Stream<Map.Entry<Bytes, Bytes>> stream() {
    var pairs =
        Spliterators.spliteratorUnknownSize(iterator(), Spliterator.ORDERED | Spliterator.NONNULL);
    return StreamSupport.stream(pairs, false).onClose(this::close);
  }

  @Override
  void close();
}
