package io.concordkv.mvcc.index;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;

/// The metadata of a live key: everything except its value.
///
/// @param valueBytes the length of the value
public record LiveEntry(
    Bytes key, long createRevision, long main, int sub, long version, long lease, int valueBytes) {
  public KeyValue pair(Bytes value) {
    return new KeyValue(key, createRevision, main, version, lease, value);
  }

  /// The response that etcd gives from its index alone: without the value and without the lease.
  public KeyValue keyOnly() {
    return new KeyValue(key, createRevision, main, version, 0, Bytes.EMPTY);
  }
}
