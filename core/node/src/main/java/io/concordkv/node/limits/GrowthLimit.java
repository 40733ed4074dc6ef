package io.concordkv.node.limits;

import io.concordkv.base.ConcordException;

/// A resource of this member that data takes for a long time, so that writes must stop before it
/// ends. Large keyspaces stop earlier than small ones: one tenant cannot take everything.
///
/// A member refuses the requests that it receives. Writes that other members have accepted must be
/// applied. If those exceed the limit by more than a margin, their shards get the alarm `NOSPACE`.
abstract sealed class GrowthLimit permits StateMemory, DiskReserve {
  /// The growth without room, since large keyspaces last had some.
  private long excessBytes;

  /// The bytes by which a keyspace that has `heldBytes` may still grow; negative beyond the limit.
  abstract long roomBytes(long heldBytes);

  /// The growth beyond the limit that is tolerated, since requests are under way when it is
  /// reached.
  abstract long marginBytes();

  /// The margin for a keyspace that has `heldBytes`.
  long toleratedBytes(long heldBytes) {
    return marginBytes();
  }

  /// The error for a change without room. It names the limit and the next step.
  abstract ConcordException refusal(long heldBytes);

  /// Counts growth that is applied. Returns whether an alarm has to stop the keyspace.
  final boolean isExceeded(long heldBytes, long grownBytes) {
    if (roomBytes(Long.MAX_VALUE) >= 0) {
      excessBytes = 0;
      return false;
    } else if (grownBytes <= 0 || roomBytes(heldBytes) >= 0) {
      return false;
    }
    excessBytes += grownBytes;
    return excessBytes > toleratedBytes(heldBytes);
  }
}
