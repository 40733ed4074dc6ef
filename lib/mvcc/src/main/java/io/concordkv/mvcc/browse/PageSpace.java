package io.concordkv.mvcc.browse;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;

/// The memory that is left for the rows of a page.
public final class PageSpace {
  /// Overhead of a row, in addition to its name or value.
  private static final int ROW_BYTES = 256;

  private final long mostBytes;

  /// The memory that the rows so far need.
  private long usedBytes;

  public PageSpace(long mostBytes) {
    this.mostBytes = mostBytes;
  }

  /// Counts a row. Returns false if it does not fit, and for all later rows.
  ///
  /// Throws [ConcordException] if the first row does not fit.
  public boolean take(int bytes) {
    boolean first = usedBytes == 0;
    usedBytes += ROW_BYTES + bytes;
    if (first && usedBytes > mostBytes) {
      throw new ConcordException(ErrorCode.ANSWER_TOO_LARGE);
    }
    return usedBytes <= mostBytes;
  }
}
