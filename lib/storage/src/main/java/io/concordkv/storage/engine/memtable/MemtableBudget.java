package io.concordkv.storage.engine.memtable;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// The size at which an engine flushes a memtable, and at which its writers have to wait.
///
/// A view keeps its memtables after their flush, because tables have no old versions. Such
/// memtables count towards the limit. So new memtables get smaller while many old views are open,
/// and each further view holds less.
///
/// Belongs to the engine's loop.
public final class MemtableBudget {
  /// One memtable takes writes while two wait for their flush.
  private static final int MEMTABLES = 3;

  /// New memtables have at least this part of the limit, whatever views hold.
  private static final int MIN_SHARE = 8;

  private final long configuredBytes;
  private final List<Retained> retained = new ArrayList<>(0);

  /// The memory for all memtables of the engine.
  private long limitBytes = Long.MAX_VALUE;

  /// A flushed memtable, without a reference to its content.
  private record Retained(AtomicInteger views, long bytes) {}

  /// @param configuredBytes the size of a full memtable without a limit
  public MemtableBudget(long configuredBytes) {
    this.configuredBytes = configuredBytes;
  }

  /// Sets the limit, less the memory that views hold at this moment.
  public void limit(long bytes) {
    limitBytes = Math.max(bytes - retainedBytes(), bytes / MIN_SHARE);
  }

  /// The size of a full memtable.
  public long memtableBytes() {
    return Math.clamp(limitBytes / MEMTABLES, 1, configuredBytes);
  }

  /// Whether writers have to wait for a flush.
  ///
  /// @param all the active memtable and the frozen ones
  public boolean isExhausted(Memtable[] all) {
    return all.length > 1 && Memtable.bytesOf(all) >= limitBytes;
  }

  /// The engine no longer uses `memtable`.
  public void retire(Memtable memtable) {
    prune();
    if (memtable.views.get() > 0) {
      retained.add(new Retained(memtable.views, memtable.bytes()));
    }
  }

  /// The size of the memtables that only views hold.
  public long retainedBytes() {
    prune();
    return retained.stream().mapToLong(Retained::bytes).sum();
  }

  private void prune() {
    retained.removeIf(each -> each.views.get() == 0);
  }
}
