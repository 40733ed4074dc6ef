package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.CorruptionError;

/// The kind of a table's upper bound, which depends on its range tombstones.
public enum TableExtent {
  /// No range tombstones; the upper bound is the largest key.
  KEYS(0),

  /// Range tombstones that end at the largest key or below. The table has that key.
  RANGES(1),

  /// Range tombstones; the last one ends at the upper bound, which is not part of the table.
  OPEN(2),

  /// The last range tombstone has no end.
  ENDLESS(3),

  /// The extent of a table whose manifest edit was stored without it. Never written.
  UNKNOWN(-1);

  /// The code in the manifest.
  public final int code;

  TableExtent(int code) {
    this.code = code;
  }

  /// The extent with this code.
  public static TableExtent of(int code) {
    for (var extent : values()) {
      if (extent.code == code) {
        return extent;
      }
    }
    throw new CorruptionError("a table has the extent " + code + ", which is not known here");
  }
}
