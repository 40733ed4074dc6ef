package io.concordkv.mvcc;

/// A version of a key from another store, with its revisions.
///
/// @param sub the number of the change within its revision
/// @param tombstone whether the change deleted the key
public record ImportedVersion(KeyValue pair, int sub, boolean tombstone) {}
