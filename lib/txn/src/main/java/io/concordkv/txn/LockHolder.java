package io.concordkv.txn;

import io.concordkv.base.Bytes;
import java.util.List;

/// A transaction that has locked keys before its commit.
///
/// @param keys the first keys of all locked ranges
public record LockHolder(TransactionRank rank, List<Bytes> keys, long ageMillis) {
  public LockHolder {
    keys = List.copyOf(keys);
  }
}
