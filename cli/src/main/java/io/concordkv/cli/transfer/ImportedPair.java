package io.concordkv.cli.transfer;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/// A key-value pair from a line of a file.
///
/// @param lease the lease with its TTL, or null for a permanent key
record ImportedPair(long line, ByteString key, ByteString value, @Nullable RowLease lease) {
  /// The line of `--dry-run`.
  String json() {
    return PairRow.exported(key, value, lease);
  }
}
