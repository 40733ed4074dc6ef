package io.concordkv.mvcc;

import io.concordkv.base.Bytes;

/// A key and its value at some revision.
///
/// @param createRevision the revision that created the key, after its last deletion
/// @param modRevision the revision of the last put
/// @param version the number of puts since the key was created
/// @param lease the id of the attached lease, 0 for none
public record KeyValue(
    Bytes key, long createRevision, long modRevision, long version, long lease, Bytes value) {
  /// Copies key and value, so that the pair shares no larger buffer.
  public KeyValue detached() {
    return new KeyValue(
        Bytes.copyOf(key.toByteBuffer()),
        createRevision,
        modRevision,
        version,
        lease,
        Bytes.copyOf(value.toByteBuffer()));
  }
}
