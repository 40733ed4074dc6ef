package io.concordkv.storage.wal;

import io.concordkv.base.CorruptionError;

/// A part of the log that was durable once and is unreadable now, with complete groups behind it.
/// The log is not cut off there: it continues at `to`. The reader must find out which records are
/// missing.
///
/// @param file the damaged file; `offset` is the place in it
/// @param from the first unreadable position
/// @param to the next readable position; equal to `from` if only the link to the previous group is
///   broken
public record WalDamage(String file, long offset, long from, long to, String why) {
  /// The damage as an error, for a host that needs every record.
  public CorruptionError error() {
    return new CorruptionError(file, offset, why + CorruptionError.ADVICE);
  }
}
