package io.concordkv.mvcc.index;

/// The size of a set of pairs.
///
/// @param keys the number of keys
/// @param keyBytes the total length of the keys
/// @param valueBytes the total length of the values
public record PairsSize(long keys, long keyBytes, long valueBytes) {
  /// The size without `part`, a part of this set.
  public PairsSize minus(PairsSize part) {
    return new PairsSize(keys - part.keys, keyBytes - part.keyBytes, valueBytes - part.valueBytes);
  }
}
