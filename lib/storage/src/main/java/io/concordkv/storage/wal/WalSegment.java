package io.concordkv.storage.wal;

/// A complete segment, which takes no more records.
///
/// @param first the position of its first record
/// @param end the position behind its last record, where the next segment begins
public record WalSegment(String path, long first, long end) {}
