package io.concordkv.mvcc;

import io.concordkv.base.Check;

/// The history rows that a purge step scans: at most `rows` rows after a given one. The step
/// contains all parameters, so that every replica deletes the same rows.
///
/// @param target the compact revision to purge to
/// @param main the revision of the row after which the scan starts; with `sub`, 0 and 0 start at
///   the first row
public record PurgeStep(long target, long main, int sub, int rows) {
  public static final int MAX_ROWS = 1 << 20;

  public PurgeStep {
    Check.that(rows > 0 && rows <= MAX_ROWS, "rows is between 1 and " + MAX_ROWS);
  }
}
