package io.concordkv.cli.transfer;

/// The lease of a key in a file.
///
/// @param id equal for keys that share a lease, or empty if the file has no ID
/// @param ttlSeconds the remaining time to live, or 0 if it is unknown
record RowLease(String id, long ttlSeconds) {}
