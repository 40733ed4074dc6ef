package io.concordkv.mvcc;

import io.concordkv.base.Bytes;

/// One condition of a guarded commit. If the span has several keys, all of them must satisfy it.
///
/// @param result the required relation between the key's property and the given value; see [Result]
/// @param number the value to compare with, unless the target is `VALUE`
/// @param value the value to compare with if the target is `VALUE`
public record Compare(Span span, Target target, Result result, long number, Bytes value) {
  /// In the order of the numbers on the wire, except for `COUNT`.
  public enum Target {
    VERSION,
    CREATE,
    MOD,
    VALUE,
    LEASE,
    /// The number of keys in the span. Transactions over several keyspaces check with it that a
    /// range has not changed. The API of etcd does not have it.
    COUNT,
    /// The bounds of an [Addition]. Only a step of a transaction evaluates it.
    SUM
  }

  /// In the order of the numbers on the wire. `ANY` stands for an unknown number, which etcd treats
  /// as true.
  public enum Result {
    EQUAL,
    GREATER,
    LESS,
    NOT_EQUAL,
    ANY
  }
}
