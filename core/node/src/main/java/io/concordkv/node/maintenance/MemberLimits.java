package io.concordkv.node.maintenance;

import io.concordkv.base.ConcordException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Decides whether the memory and the disk of this member let a shard grow.
public interface MemberLimits {
  /// The most bytes that a change keeps in memory for each byte that it stores.
  int MAX_MEMORY_PER_BYTE = 5;

  /// The error that names the limit; null if the change fits.
  ///
  /// @param cost the stored bytes of the change; positive
  /// @param memoryBytes the bytes that stay in memory; at most [#MAX_MEMORY_PER_BYTE] times the
  ///   cost
  @Nullable ConcordException refusal(long cost, LongSupplier memoryBytes);

  /// The error that names the limit, or null if the users and roles may grow by `cost` bytes.
  @Nullable ConcordException usersRefusal(long cost);

  /// The memory by which the keyspace may still grow.
  long memoryRoomBytes();
}
