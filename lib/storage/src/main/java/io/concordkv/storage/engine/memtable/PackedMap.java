package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/// A B+Tree (Comer, "The Ubiquitous B-Tree", 1979) with packed leaves over an [Arena]. Keys are
/// never removed, so the tree only needs splits.
///
/// Readers need no lock:
///
/// 1. A reader gets its sequence number after all writes up to it are complete. So it never finds a
///    page older than that.
/// 2. A page that is split or widened is replaced, not changed. The new pages are complete before
///    they are published with release.
/// 3. So each page that a reader finds, replaced or not, has all versions up to its sequence number
///    for the keys of that page. The reader skips newer versions.
/// 4. A split replaces one child of a page, or the root, with a single write. A reader follows the
///    old or the new reference, and both lead to the key.
///
/// Pages have no links to their neighbours. A walk finds the next leaf from the root by the
/// separator.
final class PackedMap implements VersionedMap {
  private static final int MAX_HEIGHT = 16;
  private static final VarHandle ROOT;

  static {
    try {
      ROOT = MethodHandles.lookup().findVarHandle(PackedMap.class, "root", Object.class);
    } catch (ReflectiveOperationException impossible) {
      throw new ExceptionInInitializerError(impossible);
    }
  }

  final Arena arena = new Arena();

  /// A [PackedLeaf] or a [PackedInner].
  private Object root;

  private final PackedInner[] path = new PackedInner[MAX_HEIGHT];
  private final int[] taken = new int[MAX_HEIGHT];

  /// The leaf to which the last put appended a key, and the separator behind it, or null.
  private @Nullable PackedLeaf last;

  /// The upper bound of the leaf of the last write, or null if it has none.
  private @Nullable Bytes lastEnd;

  /// Whether the current key is above all keys of its leaf, which saves a search.
  private boolean appends;

  /// The number of keys, including tombstones.
  private long keys;

  /// The number of keys whose newest version has a value.
  private long live;

  /// The memory of the tree's pages.
  private long pageBytes;

  /// The maximum number of children of an inner page.
  private final int children;

  /// @param leafKeys the maximum number of keys in a leaf: 4 to [PackedLeaf#MAX_KEYS]
  PackedMap(int leafKeys) {
    children = 2 * leafKeys;
    var leaf = PackedLeaf.empty(arena, leafKeys);
    root = leaf;
    pageBytes = leaf.bytes();
  }

  @Override
  public void put(Bytes key, long hash, @Nullable Bytes value, long sequence) {
    var leaf = leafToWrite(key);
    int slot = appends ? -1 : leaf.find(key, hash);
    if (slot >= 0) {
      int newest = leaf.newest(slot);
      live += (value == null ? 0 : 1) - (arena.isDeleted(newest) ? 0 : 1);
      int older = arena.sequence(newest) == sequence ? arena.older(newest) : newest;
      leaf.setNewest(slot, arena.add(key, value, sequence, older));
      return;
    }
    keys++;
    live += value == null ? 0 : 1;
    int version = arena.add(key, value, sequence, Arena.NONE);
    if (!leaf.takes(key)) {
      insertAnew(leaf, key, hash, version);
    } else if (leaf.add(key, hash, version) && !appends) {
      last = leaf;
      lastEnd = endOf(key);
    }
  }

  @Override
  public @Nullable KeyVersion find(Bytes key, long hash, long sequence) {
    var leaf = leafFor(key);
    int slot = leaf.find(key, hash);
    if (slot < 0) {
      return null;
    }
    int version = arena.visible(leaf.newest(slot), sequence);
    return version == Arena.NONE
        ? null
        : new KeyVersion(arena.sequence(version), arena.value(version));
  }

  @Override
  public VersionedRun walk(long sequence) {
    return new PackedWalk(this, sequence);
  }

  @Override
  public long keys() {
    return keys;
  }

  @Override
  public long live() {
    return live;
  }

  @Override
  public long bytes() {
    return arena.bytes() + pageBytes;
  }

  /// The current root.
  Object root() {
    return ROOT.getAcquire(this);
  }

  private PackedLeaf leafFor(Bytes key) {
    var page = root();
    while (page instanceof PackedInner inner) {
      page = inner.child(inner.find(key));
    }
    return (PackedLeaf) page;
  }

  /// The leaf for `key`. Also records whether the key is above all keys in the leaf. Such keys are
  /// common in tables that grow at the end; they are found without a search from the root.
  private PackedLeaf leafToWrite(Bytes key) {
    var end = lastEnd;
    if (last != null && last.isBelow(key) && (end == null || key.compareTo(end) < 0)) {
      appends = true;
      return last;
    }
    appends = false;
    last = null;
    return leafFor(key);
  }

  /// The separator behind the leaf of `key`; null if there is none.
  private @Nullable Bytes endOf(Bytes key) {
    Bytes end = null;
    var page = root;
    while (page instanceof PackedInner inner) {
      int child = inner.find(key);
      end = child + 1 < inner.size() ? inner.separator(child + 1) : end;
      page = inner.child(child);
    }
    return end;
  }

  /// Replaces a leaf that cannot take `key` in place by one or two others.
  private void insertAnew(PackedLeaf leaf, Bytes key, long hash, int version) {
    if (!leaf.isFull()) {
      var wider = leaf.widened(key);
      wider.add(key, hash, version);
      replace(key, leaf.bytes(), wider, Bytes.EMPTY, null);
      last = null;
    } else if (leaf.isBelow(key)) {
      // Ascending keys fill one leaf after the other.
      var behind = leaf.behind(key, hash, version);
      replace(key, leaf.bytes(), leaf, leaf.separator(behind), behind);
      last = behind;
      lastEnd = endOf(key);
    } else {
      var halves = leaf.halves();
      var between = halves.separator();
      boolean low = key.compareTo(between) < 0;
      var lower = low ? put(halves.lower(), key, hash, version) : halves.lower();
      var upper = low ? halves.upper() : put(halves.upper(), key, hash, version);
      replace(key, leaf.bytes(), lower, between, upper);
      last = null;
    }
  }

  private static PackedLeaf put(PackedLeaf part, Bytes key, long hash, int version) {
    var leaf = part.takes(key) ? part : part.widened(key);
    leaf.add(key, hash, version);
    return leaf;
  }

  /// Replaces the leaf of `key` by `leaf`, followed by `behind`, and splits each parent that
  /// becomes too large.
  private void replace(
      Bytes key, long before, PackedLeaf leaf, Bytes between, @Nullable PackedLeaf behind) {
    int height = 0;
    for (var page = root; page instanceof PackedInner inner; height++) {
      path[height] = inner;
      taken[height] = inner.find(key);
      page = inner.child(taken[height]);
    }
    pageBytes += leaf.bytes() - before + (behind == null ? 0 : behind.bytes());
    Object left = leaf;
    Object right = behind;
    var separator = between;
    while (right != null && height > 0) {
      height--;
      var parent = path[height];
      int at = taken[height];
      var grown = parent.with(at, left, separator, right);
      int size = grown.size();
      if (size <= children) {
        left = grown;
        right = null;
        pageBytes += grown.bytes() - parent.bytes();
      } else {
        int cut = at == size - 2 ? size - 1 : size / 2;
        var front = grown.part(0, cut);
        var back = grown.part(cut, size);
        separator = grown.separator(cut);
        left = front;
        right = back;
        pageBytes += front.bytes() + back.bytes() - parent.bytes();
      }
    }
    if (right != null) {
      var top = PackedInner.of(left, separator, right);
      pageBytes += top.bytes();
      left = top;
    }
    if (height == 0) {
      ROOT.setRelease(this, left);
    } else {
      path[height - 1].setChild(taken[height - 1], left);
    }
  }
}
