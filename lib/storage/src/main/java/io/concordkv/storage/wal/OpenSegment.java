package io.concordkv.storage.wal;

/// A segment of an open log.
///
/// @param first the position of its first byte behind the header
/// @param capacity the size of its file in bytes
record OpenSegment(String path, long first, long capacity) {}
