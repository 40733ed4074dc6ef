package io.concordkv.storage.wal;

/// A file that can become the next segment, with `capacity` allocated bytes.
record SpareSegment(String path, long capacity) {}
