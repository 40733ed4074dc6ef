package io.concordkv.storage.wal;

import io.concordkv.base.Check;

/// Sizes and limits of a log.
///
/// @param segmentBytes the preallocated size of a segment
/// @param segmentRecords the maximum number of records in a segment
/// @param maxRecordBytes larger records are refused
/// @param maxBufferedBytes the limit of buffered bytes at which the log is overloaded
public record WalOptions(
    long segmentBytes, long segmentRecords, int maxRecordBytes, long maxBufferedBytes) {
  public static final WalOptions DEFAULT =
      new WalOptions(64 << 20, Long.MAX_VALUE, 128 << 20, 256 << 20);

  public WalOptions {
    Check.that(segmentBytes >= 4096, "a segment has at least 4096 bytes");
    Check.that(segmentRecords >= 1, "a segment holds at least one record");
    Check.that(maxRecordBytes > 0, "maxRecordBytes must be positive");
    Check.that(maxBufferedBytes > 0, "maxBufferedBytes must be positive");
  }
}
