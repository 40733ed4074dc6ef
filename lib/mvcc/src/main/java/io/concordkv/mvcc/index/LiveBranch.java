package io.concordkv.mvcc.index;

import io.concordkv.base.Bytes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// An inner page. For each child it stores a lower bound of the keys, their number, and the total
/// length of keys and values.
final class LiveBranch extends LivePage {
  private static final int SIZES = 3;

  private final LivePage[] children;

  /// Three numbers for each child: the keys, the length of the keys, the length of the values.
  private final long[] sizes;

  /// The number of keys below this page.
  private long total;

  /// The size of those keys.
  private long keyBytes;

  /// The size of their values.
  private long valueBytes;

  private LiveBranch(long epoch, int capacity) {
    super(epoch, capacity);
    children = new LivePage[capacity];
    sizes = new long[capacity * SIZES];
  }

  /// Creates a writable copy.
  private LiveBranch(long epoch, LiveBranch of) {
    super(epoch, of);
    children = of.children.clone();
    sizes = of.sizes.clone();
    total = of.total;
    keyBytes = of.keyBytes;
    valueBytes = of.valueBytes;
  }

  static LiveBranch of(LivePage left, LivePage right, long epoch, int capacity) {
    var branch = new LiveBranch(epoch, capacity);
    branch.insert(0, left);
    branch.insert(1, right);
    return branch;
  }

  LivePage child(int slot) {
    return children[slot];
  }

  /// The number of keys in the children before `slot`.
  long before(int slot) {
    long before = 0;
    for (int i = 0; i < slot; i++) {
      before += sizes[i * SIZES];
    }
    return before;
  }

  /// The extent of the children before `slot`.
  PairsSize first(int slot) {
    long count = 0;
    long keyTotal = 0;
    long valueTotal = 0;
    for (int at = 0; at < slot * SIZES; at += SIZES) {
      count += sizes[at];
      keyTotal += sizes[at + 1];
      valueTotal += sizes[at + 2];
    }
    return new PairsSize(count, keyTotal, valueTotal);
  }

  /// The child with the key at position `keys`, or the last child.
  int slot(long keys) {
    int slot = 0;
    for (long left = keys; slot < size - 1 && left >= sizes[slot * SIZES]; slot++) {
      left -= sizes[slot * SIZES];
    }
    return slot;
  }

  /// The child that contains `key` or would receive it.
  int slot(Bytes key) {
    int found = find(key);
    return found < 0 ? -2 - found : found;
  }

  @Override
  int firstSearched() {
    return 1;
  }

  @Override
  LivePage owned(long epoch) {
    return this.epoch == epoch ? this : new LiveBranch(epoch, this);
  }

  @Override
  @Nullable LivePage put(LiveEntry entry, int[] path, int depth, long epoch) {
    int slot = path[depth];
    var child = own(slot, epoch);
    var split = child.put(entry, path, depth + 1, epoch);
    recount(slot);
    if (split == null) {
      return null;
    }
    if (size < children.length) {
      insert(slot + 1, split);
      return null;
    }
    int keep = slot + 1 == size ? size : size / 2;
    var right = new LiveBranch(epoch, children.length);
    for (int i = keep; i < size; i++) {
      right.insert(right.size, keys[i], children[i]);
    }
    total -= right.total;
    keyBytes -= right.keyBytes;
    valueBytes -= right.valueBytes;
    Arrays.fill(children, keep, size, null);
    removeKeys(keep, size);
    computePrefixes();
    if (slot + 1 <= keep && keep < children.length) {
      insert(slot + 1, split);
    } else {
      right.insert(slot + 1 - keep, split);
    }
    return right;
  }

  @Override
  void remove(Bytes key, long epoch) {
    int slot = slot(key);
    var child = own(slot, epoch);
    child.remove(key, epoch);
    recount(slot);
    if (child.size == 0) {
      drop(slot);
    } else if (child.size < Math.max(2, children.length / 4) && size > 1) {
      int left = slot == 0 ? 0 : slot - 1;
      if (children[left].size + children[left + 1].size <= children.length * 3 / 4) {
        own(left, epoch).absorb(children[left + 1], keys[left + 1]);
        drop(left + 1);
        recount(left);
      }
    }
  }

  @Override
  void removeRange(Bytes from, @Nullable Bytes to, long epoch) {
    int first = slot(from);
    int last = to == null ? size - 1 : slot(to);
    // From the right, so that the slots to the left stay valid.
    for (int slot = last; slot >= first; slot--) {
      if (slot == first || slot == last) {
        var child = own(slot, epoch);
        child.removeRange(from, to, epoch);
        recount(slot);
        if (child.size > 0) {
          continue;
        }
      }
      drop(slot);
    }
  }

  @Override
  void absorb(LivePage right, byte[] bound) {
    // The first bound of a page is never read and may be too high.
    var branch = (LiveBranch) right;
    for (int i = 0; i < branch.size; i++) {
      insert(size, i == 0 ? bound : branch.keys[i], branch.children[i]);
    }
  }

  @Override
  long count() {
    return total;
  }

  @Override
  long keyBytes() {
    return keyBytes;
  }

  @Override
  long valueBytes() {
    return valueBytes;
  }

  private LivePage own(int slot, long epoch) {
    var child = children[slot].owned(epoch);
    children[slot] = child;
    return child;
  }

  private void recount(int slot) {
    weigh(slot, children[slot].count(), children[slot].keyBytes(), children[slot].valueBytes());
  }

  private void weigh(int slot, long keys, long keyTotal, long valueTotal) {
    int at = slot * SIZES;
    total += keys - sizes[at];
    keyBytes += keyTotal - sizes[at + 1];
    valueBytes += valueTotal - sizes[at + 2];
    sizes[at] = keys;
    sizes[at + 1] = keyTotal;
    sizes[at + 2] = valueTotal;
  }

  private void insert(int slot, LivePage child) {
    insert(slot, child.least(), child);
  }

  private void insert(int slot, byte[] bound, LivePage child) {
    System.arraycopy(children, slot, children, slot + 1, size - slot);
    int at = slot * SIZES;
    System.arraycopy(sizes, at, sizes, at + SIZES, (size - slot) * SIZES);
    children[slot] = child;
    Arrays.fill(sizes, at, at + SIZES, 0);
    insertKey(slot, bound);
    recount(slot);
  }

  private void drop(int slot) {
    weigh(slot, 0, 0, 0);
    removeKeys(slot, slot + 1);
    System.arraycopy(children, slot + 1, children, slot, size - slot);
    int at = slot * SIZES;
    System.arraycopy(sizes, at + SIZES, sizes, at, (size - slot) * SIZES);
    children[size] = null;
  }
}
