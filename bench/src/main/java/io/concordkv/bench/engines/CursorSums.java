package io.concordkv.bench.engines;

import io.concordkv.storage.engine.Cursor;

/// Reads with a cursor of this project.
final class CursorSums {
  private CursorSums() {}

  /// Returns the sum of [TargetReader#scan] over the next `limit` pairs of `cursor`, and closes it.
  static long of(Cursor cursor, int limit) {
    try (cursor) {
      long sum = 0;
      for (int i = 0; i < limit && cursor.next(); i++) {
        sum += cursor.key().length() + cursor.value().at(0);
      }
      return sum;
    }
  }
}
