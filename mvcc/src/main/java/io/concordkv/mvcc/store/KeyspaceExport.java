package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.index.LiveView;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/// The newest version of every key at one revision, frozen, for copies in other formats. The older
/// history is left out, as after a compaction to that revision.
///
/// Versions come in the order of their revisions. The live index is in the order of keys, so a pass
/// scans it several times, each time for a chunk of the next versions: this bounds the memory.
///
/// Read it on a worker, and close it.
public final class KeyspaceExport implements AutoCloseable {
  /// The number of versions that one scan finds at most.
  public static final int MAX_CHUNK = 250_000;

  /// The memory for each of them.
  public static final int VERSION_BYTES = 96;

  private static final Comparator<LiveEntry> BY_REVISION =
      Comparator.comparingLong(LiveEntry::main).thenComparingInt(LiveEntry::sub);

  private final LiveView live;
  private final View view;
  private final KeyspaceFormat format;
  private final long revision;
  private final List<StoredLease> leases;
  private final int chunk;

  KeyspaceExport(
      LiveView live,
      View view,
      KeyspaceFormat format,
      long revision,
      List<StoredLease> leases,
      int chunk) {
    this.live = live;
    this.view = view;
    this.format = format;
    this.revision = revision;
    this.leases = leases;
    this.chunk = chunk;
  }

  /// A version without its value.
  ///
  /// @param sub the number of the change within its revision
  /// @param tombstone whether the change deleted the key. Only the last version may be one, if its
  ///   revision has no other
  public record Version(int sub, boolean tombstone, KeyValue pair, int valueBytes) {}

  public long revision() {
    return revision;
  }

  public List<StoredLease> leases() {
    return leases;
  }

  /// Starts a pass over all versions.
  public Pass pass() {
    return new Pass();
  }

  public Bytes value(Version version) {
    if (version.valueBytes() == 0) {
      return Bytes.EMPTY;
    }
    var pair = version.pair();
    var stored = view.get(format.dataKey(pair.key(), pair.modRevision(), version.sub()));
    if (stored == null) {
      throw new CorruptionError(
          "key " + pair.key() + " of revision " + pair.modRevision() + " is not in the engine");
    }
    return format.readVersion(stored).value();
  }

  @Override
  public void close() {
    view.close();
  }

  /// One pass over the versions.
  public final class Pass {
    private final ArrayDeque<LiveEntry> found = new ArrayDeque<>();
    private @Nullable LiveEntry last;
    private boolean complete;
    private boolean ended;

    /// The next version; null at the end.
    public @Nullable Version next() {
      if (found.isEmpty() && !complete) {
        find();
      }
      var entry = found.poll();
      if (entry != null) {
        return new Version(entry.sub(), false, entry.pair(Bytes.EMPTY), entry.valueBytes());
      }
      boolean missing = !ended && revision > 1 && (last == null || last.main() < revision);
      ended = true;
      return missing ? deletion() : null;
    }

    /// Finds the next versions in the order of revisions.
    private void find() {
      var nearest = new PriorityQueue<>(BY_REVISION.reversed());
      var cursor = live.cursor(Span.prefix(Bytes.EMPTY));
      while (cursor.next()) {
        var entry = cursor.entry();
        boolean fits = nearest.size() < chunk || BY_REVISION.compare(entry, nearest.element()) < 0;
        if (fits && (last == null || BY_REVISION.compare(entry, last) > 0)) {
          nearest.add(entry);
          if (nearest.size() > chunk) {
            nearest.remove();
          }
        }
      }
      complete = nearest.size() < chunk;
      var sorted = new ArrayList<>(nearest);
      sorted.sort(BY_REVISION);
      found.addAll(sorted);
      last = sorted.isEmpty() ? last : sorted.getLast();
    }

    /// A change of the current revision, so that readers find it. An empty key stands for a
    /// revision without changes.
    private Version deletion() {
      try (var cursor = view.scan(format.historyFrom(revision), Order.ASCENDING)) {
        var key = cursor.next() ? cursor.value().detached() : Bytes.EMPTY;
        return new Version(0, !key.isEmpty(), new KeyValue(key, 0, revision, 0, 0, Bytes.EMPTY), 0);
      }
    }
  }
}
