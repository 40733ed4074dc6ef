package io.concordkv.storage.engine;

import io.concordkv.base.Bytes;

/// An iterator over pairs. It starts before the first one.
public interface Cursor extends AutoCloseable {
  /// The least length of a [#valueHead()] that is not the whole value.
  int HEAD_BYTES = 32;

  /// Goes to the next pair; false at the end.
  boolean next();

  /// Goes to the first pair at or behind `key` in the cursor's order, within its range; false if
  /// there is none. Never goes back: `key` must not lie before the current pair.
  boolean seek(Bytes key);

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

  @Override
  void close();
}
