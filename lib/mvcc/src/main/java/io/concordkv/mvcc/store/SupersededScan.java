package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;

/// Counts the superseded versions in a frozen view, in steps for a worker. Close it if it is not
/// run to its end.
public final class SupersededScan implements AutoCloseable {
  private static final int STEP_ROWS = 10_000;

  final SupersededBytes found = new SupersededBytes();
  final long era;
  private final View view;
  private final Cursor cursor;
  private final KeyspaceFormat format;
  private final long compactRevision;

  // The previous row: a newer version of the same key, or another key.
  private KeyspaceFormat.DataKey newer = new KeyspaceFormat.DataKey(Bytes.EMPTY, 0, 0);

  SupersededScan(View view, KeyspaceFormat format, long compactRevision, long era) {
    this.view = view;
    this.format = format;
    this.compactRevision = compactRevision;
    this.era = era;
    cursor = view.scanOnce(format.dataRange(), Order.ASCENDING);
  }

  /// Returns whether the scan is complete; its result is then for [MvccStore#counted].
  public boolean step() {
    for (int row = 0; row < STEP_ROWS; row++) {
      if (!cursor.next()) {
        close();
        return true;
      }
      var at = format.readDataKey(cursor.key());
      var version = format.readEntry(at, cursor);
      // 0 for a current version. A tombstone supersedes itself: it is needed until a compaction
      // passes it.
      long by = version == null ? at.main() : at.key().equals(newer.key()) ? newer.main() : 0;
      if (by > Math.max(0, compactRevision)) {
        found.add(by, size(at.key().length(), version == null ? 0 : version.valueBytes()));
      }
      newer = at;
    }
    return false;
  }

  static long size(int keyBytes, int valueBytes) {
    return (long) SupersededBytes.VERSION_BYTES + keyBytes + valueBytes;
  }

  @Override
  public void close() {
    cursor.close();
    view.close();
  }
}
