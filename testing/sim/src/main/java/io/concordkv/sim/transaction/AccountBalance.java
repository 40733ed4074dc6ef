package io.concordkv.sim.transaction;

import io.concordkv.base.Bytes;

/// The value of an account: its amount, and the transaction that wrote it.
///
/// @param writer the number of the transaction, or 0 if the account was never written
public record AccountBalance(long amount, long writer) {
  static final AccountBalance NONE = new AccountBalance(0, 0);

  /// Parses a stored value, which is empty if the account does not exist yet.
  public static AccountBalance parse(Bytes value) {
    if (value.isEmpty()) {
      return NONE;
    }
    var parts = value.toUtf8().split("@", 2);
    return new AccountBalance(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
  }

  public Bytes encode() {
    return Bytes.of(amount + "@" + writer);
  }
}
