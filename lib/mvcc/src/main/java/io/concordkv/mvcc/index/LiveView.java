package io.concordkv.mvcc.index;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.SortedKeys;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The live index at one point in time.
public final class LiveView {
  private final LivePage root;

  /// The index, which remembers its last search; null for a frozen view.
  private final @Nullable LiveIndex current;

  LiveView(LivePage root, @Nullable LiveIndex current) {
    this.current = current;
    this.root = root;
  }

  public long size() {
    return root.count();
  }

  public @Nullable LiveEntry find(Bytes key) {
    if (current != null) {
      return current.seek(key);
    }
    var page = root;
    while (page instanceof LiveBranch branch) {
      page = branch.child(branch.slot(key));
    }
    var leaf = (LiveLeaf) page;
    int slot = leaf.find(key);
    return slot < 0 ? null : leaf.entry(slot);
  }

  /// The number of keys below `key`.
  long rank(Bytes key) {
    long below = 0;
    var page = root;
    while (page instanceof LiveBranch branch) {
      int slot = branch.slot(key);
      below += branch.before(slot);
      page = branch.child(slot);
    }
    int slot = ((LiveLeaf) page).find(key);
    return below + (slot < 0 ? -1 - slot : slot);
  }

  /// The leaf with the key at `position`, from 0 to [#size()] - 1.
  LiveKeys.Place place(long position) {
    long first = 0;
    var page = root;
    while (page instanceof LiveBranch branch) {
      int slot = branch.slot(position - first);
      first += branch.before(slot);
      page = branch.child(slot);
    }
    return new LiveKeys.Place((LiveLeaf) page, first);
  }

  /// The entry at `position` in the order of keys.
  public LiveEntry entry(int position) {
    var place = place(position);
    return place.leaf().entry((int) (position - place.first()));
  }

  /// The positions of all entries in the order of their revisions. The sort takes 16 bytes for
  /// each.
  public int[] positionsByRevision() {
    var sorted = ranked();
    Arrays.sort(sorted);
    for (int from = 0, to = 0; from < sorted.length; from = to) {
      // Within one revision, the number of the change takes the place of the rank.
      for (long rank = sorted[from] >>> 32; to < sorted.length && sorted[to] >>> 32 == rank; to++) {
        int position = (int) sorted[to];
        sorted[to] = (long) entry(position).sub() << 32 | position;
      }
      Arrays.sort(sorted, from, to);
    }
    return Arrays.stream(sorted).mapToInt(each -> (int) each).toArray();
  }

  /// For each entry the rank of its revision in the high half, and its position in the low one.
  private long[] ranked() {
    var all = new long[Math.toIntExact(size())];
    var cursor = cursor(Span.prefix(Bytes.EMPTY));
    for (int i = 0; cursor.next(); i++) {
      all[i] = cursor.entry().main();
    }
    var revisions = all.clone();
    Arrays.sort(revisions);
    Arrays.setAll(all, i -> (long) Arrays.binarySearch(revisions, all[i]) << 32 | i);
    return all;
  }

  /// The keys in `span`. Only for a frozen view.
  public SortedKeys keys(Span span) {
    return new LiveKeys(this, span);
  }

  /// The end of `span` with its last `keys` keys, which is a positive number.
  public Span last(Span span, long keys) {
    long count = count(span);
    return count <= keys ? span : new Span(keys(span).get((int) (count - keys)), span.end());
  }

  /// The size of all pairs.
  public PairsSize extent() {
    return new PairsSize(root.count(), root.keyBytes(), root.valueBytes());
  }

  public long count(Span span) {
    if (span.single()) {
      return find(span.key()) == null ? 0 : 1;
    }
    if (span.isEmpty()) {
      return 0;
    }
    var upper = span.upper();
    return (upper == null ? size() : rank(upper)) - rank(span.key());
  }

  /// The size of the first `limit` pairs in `span`.
  public PairsSize extent(Span span, long limit) {
    if (span.single()) {
      var entry = limit <= 0 ? null : find(span.key());
      return entry == null
          ? new PairsSize(0, 0, 0)
          : new PairsSize(1, entry.key().length(), entry.valueBytes());
    }
    long keys = Math.min(limit, count(span));
    if (keys <= 0) {
      return new PairsSize(0, 0, 0);
    }
    long from = rank(span.key());
    return first(from + keys).minus(first(from));
  }

  private PairsSize first(long keys) {
    long count = 0;
    long keyBytes = 0;
    long valueBytes = 0;
    var page = root;
    while (page instanceof LiveBranch branch) {
      int slot = branch.slot(keys - count);
      var left = branch.first(slot);
      count += left.keys();
      keyBytes += left.keyBytes();
      valueBytes += left.valueBytes();
      page = branch.child(slot);
    }
    var left = ((LiveLeaf) page).first((int) (keys - count));
    return new PairsSize(
        count + left.keys(), keyBytes + left.keyBytes(), valueBytes + left.valueBytes());
  }

  /// The first `limit` entries in `span`.
  public List<LiveEntry> entries(Span span, long limit) {
    if (span.single()) {
      var entry = find(span.key());
      return entry == null || limit == 0 ? List.of() : List.of(entry);
    }
    var entries = new ArrayList<LiveEntry>((int) Math.min(Math.min(limit, count(span)), 1 << 20));
    var cursor = new LiveCursor(root, span);
    while (entries.size() < limit && cursor.next()) {
      entries.add(cursor.entry());
    }
    return entries;
  }

  public LiveCursor cursor(Span span) {
    return new LiveCursor(root, span);
  }
}
