package io.concordkv.index.service;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import java.util.HashMap;
import java.util.Map;

/// The memory of the indexes of a member. Any thread may call it.
///
/// Indexes may grow to their limit even while other uses have borrowed the rest of the budget.
/// Otherwise a few heavy queries could close one. The last quarter is for keyspaces with small
/// indexes, so one tenant cannot close those of the others.
///
/// The excess comes from the room of the garbage collector, and takes less than half of it.
final class IndexMemory {
  private static final long MAX_BUFFER_BYTES = 16 << 20;

  private final MemoryBudget budget;
  private final long limitBytes;
  private final Map<Integer, Long> byKeyspace = new HashMap<>();

  IndexMemory(MemoryBudget budget) {
    this.budget = budget;
    limitBytes = budget.limitBytes(MemoryUse.INDEXES);
  }

  /// Limit of the buffer of one index, and the estimated memory of a merge.
  long bufferBytes() {
    return Math.min(MAX_BUFFER_BYTES, limitBytes / 6);
  }

  /// Whether indexes must write their buffers to files.
  boolean isTight() {
    return budget.usedBytes(MemoryUse.INDEXES) > limitBytes / 3
        || budget.freeBytes(MemoryUse.INDEXES) == 0;
  }

  Held open(int keyspace) {
    return new Held(keyspace);
  }

  /// The bytes of one holder.
  final class Held implements AutoCloseable {
    private final int keyspace;
    private long bytes;
    private boolean closed;

    private Held(int keyspace) {
      this.keyspace = keyspace;
    }

    /// Counts bytes that cannot be refused, or releases them.
    void add(long more) {
      synchronized (byKeyspace) {
        if (!closed) {
          bytes += more;
          budget.charge(MemoryUse.INDEXES, Math.max(0, more));
          budget.release(MemoryUse.INDEXES, Math.max(0, -more));
          byKeyspace.merge(keyspace, more, Long::sum);
          byKeyspace.remove(keyspace, 0L);
        }
      }
    }

    boolean tryAdd(long more) {
      synchronized (byKeyspace) {
        long spare = Math.min(limitBytes / 4, byKeyspace.getOrDefault(keyspace, 0L) + more);
        boolean fits =
            more <= 0 || budget.usedBytes(MemoryUse.INDEXES) + more + spare <= limitBytes;
        add(fits ? more : 0);
        return fits;
      }
    }

    boolean tryResize(long size) {
      synchronized (byKeyspace) {
        return tryAdd(size - bytes);
      }
    }

    /// @throws ConcordException if the memory is not free
    void resize(long size) {
      if (!tryResize(size)) {
        throw new ConcordException(
            ErrorCode.MEMORY_LIMIT,
            "the %d MiB for indexes are in use. Drop an index, or give the member more memory"
                .formatted(limitBytes >> 20));
      }
    }

    @Override
    public void close() {
      synchronized (byKeyspace) {
        add(-bytes);
        closed = true;
      }
    }
  }
}
