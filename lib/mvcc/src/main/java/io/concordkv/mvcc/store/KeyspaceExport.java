package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.index.LiveView;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The newest version of every key at one revision, frozen, for copies in other formats. The older
/// history is left out, as after a compaction to that revision.
///
/// Versions come in the order of their revisions. The live index is in the order of keys, so the
/// first pass sorts the positions of its entries.
///
/// Read it on a worker, and close it.
public final class KeyspaceExport implements AutoCloseable {

  /// The memory for each version during the sort.
  public static final int VERSION_BYTES = 16;

  private final LiveView live;
  private final View view;
  private final KeyspaceFormat format;
  private final long revision;
  private final List<StoredLease> leases;

  /// The positions of the keys in the order of their revisions, or null until they are sorted.
  private int @Nullable [] sorted;

  KeyspaceExport(
      LiveView live, View view, KeyspaceFormat format, long revision, List<StoredLease> leases) {
    this.live = live;
    this.view = view;
    this.format = format;
    this.revision = revision;
    this.leases = leases;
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
    private int position;

    /// The next version; null at the end.
    public @Nullable Version next() {
      var all = sorted == null ? live.positionsByRevision() : sorted;
      sorted = all;
      int at = position++;
      if (at < all.length) {
        var entry = live.entry(all[at]);
        return new Version(entry.sub(), false, entry.pair(Bytes.EMPTY), entry.valueBytes());
      }
      boolean missing =
          at == all.length
              && revision > 1
              && (at == 0 || live.entry(all[at - 1]).main() < revision);
      return missing ? deletion() : null;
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
