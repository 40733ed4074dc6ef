package io.concordkv.mvcc.lease;

import io.concordkv.base.Bytes;
import java.util.List;

/// Some leases in order of their ids, with their first keys.
///
/// @param nextId the first lease of the next page, or 0 if there is none
/// @param total the number of all leases
public record LeasePage(List<Row> rows, long nextId, int total) {
  /// The most keys of one lease that a page reads.
  public static final int MAX_KEYS = 1000;

  /// @param fromId the least id, or 0 for no bound
  /// @param limit the most rows, at least 1
  /// @param keyLimit the most keys in [Row#keys]
  /// @param onlyLocks whether leases without [Row#lockKeys] are left out
  public record Query(long fromId, int limit, int keyLimit, boolean onlyLocks) {}

  /// @param lockKeys the keys that end with a slash and the id in hexadecimal digits, as those of
  ///   etcd's locks and elections do
  public record Row(StoredLease lease, int keyCount, List<Bytes> keys, List<Bytes> lockKeys) {}
}
