package io.concordkv.series;

import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SeriesPartition;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// A cache of the numbers of series in one replica. Without it, an append searches the index of
/// keys for each series, which doubles its cost. Any thread may call it.
final class KnownNumbers implements AutoCloseable {
  private static final int ENTRY_BYTES = 96;

  /// A full cache is cleared after this many refusals for each entry: its series may have ended.
  private static final int REFUSALS_PER_ENTRY = 16;

  /// A time in which no name of a partition was deleted or marked.
  ///
  /// @param era the [SeriesStore#era], which changes when a snapshot or a copy replaces the keys
  /// @param revision that of [SeriesPartition#epoch]
  record Epoch(SeriesPartition partition, long era, long revision) {}

  private record Numbers(Epoch epoch, Map<UUID, Long> byId) {}

  private final MemoryReservation memory;
  private final LongSupplier maxEntries;
  private final Map<SeriesPartition, Numbers> partitions = new HashMap<>();
  private long entries;
  private long refusals;
  private boolean closed;

  KnownNumbers(MemoryAccount account, LongSupplier maxEntries) {
    memory = account.open();
    this.maxEntries = maxEntries;
  }

  synchronized @Nullable Long find(Epoch epoch, SeriesKeys series) {
    var known = partitions.get(epoch.partition);
    return known != null && known.epoch.equals(epoch) ? known.byId.get(id(series)) : null;
  }

  /// Notes an unmarked name that was read after `epoch`.
  synchronized void add(Epoch epoch, SeriesKeys series, long number) {
    if (closed) {
      return;
    }
    var known = partitions.get(epoch.partition);
    if (known == null || !known.epoch.equals(epoch)) {
      release(known == null ? 0 : known.byId.size());
      known = new Numbers(epoch, new HashMap<>());
      partitions.put(epoch.partition, known);
    }
    if (entries < maxEntries.getAsLong() && memory.tryAdd(ENTRY_BYTES)) {
      entries++;
      release(known.byId.put(id(series), number) == null ? 0 : 1);
    } else if (++refusals > REFUSALS_PER_ENTRY * entries) {
      refusals = 0;
      partitions.clear();
      release(entries);
    }
  }

  private void release(long count) {
    entries -= count;
    memory.release(count * ENTRY_BYTES);
  }

  /// It takes a third of the memory of the text.
  private static UUID id(SeriesKeys series) {
    return new UUID(
        HexFormat.fromHexDigitsToLong(series.id(), 0, 16),
        HexFormat.fromHexDigitsToLong(series.id(), 16, 32));
  }

  @Override
  public synchronized void close() {
    closed = true;
    partitions.clear();
    memory.close();
  }
}
