package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.memory.KeyPrefix;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;

/// A page whose children are leaves or further inner pages. Child `i` has the keys from separator
/// `i` (inclusive) to separator `i + 1`; the first separator is not used. The only change in place
/// is the replacement of a child by one with at least the same keys.
///
/// All separators start with the bytes in `common`, and the prefixes contain the bytes behind them.
/// A page made from another one keeps its prefixes as long as they distinguish keys.
final class PackedInner {
  /// The number of additional common bytes from which new prefixes are worth their cost.
  private static final int WORTH_LOOKING = 4;

  private static final int OBJECT_BYTES = 32;
  private static final int ARRAY_BYTES = 16;
  private static final int SEPARATOR_BYTES = 24 + ARRAY_BYTES + 8;
  private static final VarHandle CHILD = MethodHandles.arrayElementVarHandle(Object[].class);

  private final Object[] children;
  private final Bytes[] separators;
  private final long[] prefixes;
  private final byte[] common;

  private PackedInner(Object[] children, Bytes[] separators, byte[] common, long[] prefixes) {
    this.children = children;
    this.separators = separators;
    this.common = common;
    this.prefixes = prefixes;
  }

  /// A page with new prefixes, which needs a read of each separator.
  private static PackedInner anew(Object[] children, Bytes[] separators, int shared) {
    int last = separators.length - 1;
    byte[] common = last < 1 ? new byte[0] : separators[1].slice(0, shared).toArray();
    var prefixes = new long[separators.length];
    prefixes[0] = Long.MIN_VALUE;
    for (int i = 1; i < prefixes.length; i++) {
      prefixes[i] = KeyPrefix.of(separators[i], shared);
    }
    return new PackedInner(children, separators, common, prefixes);
  }

  /// The length of the common prefix of all separators.
  private static int shared(Bytes[] separators) {
    int last = separators.length - 1;
    return last < 1 ? 0 : KeyPrefix.common(separators[1], separators[last]);
  }

  static PackedInner of(Object left, Bytes separator, Object right) {
    var separators = new Bytes[] {Bytes.EMPTY, separator};
    return anew(new Object[] {left, right}, separators, shared(separators));
  }

  int size() {
    return children.length;
  }

  Object child(int at) {
    return CHILD.getAcquire(children, at);
  }

  Bytes separator(int at) {
    return separators[at];
  }

  void setChild(int at, Object child) {
    CHILD.setRelease(children, at, child);
  }

  /// The index of the child for `key`.
  int find(Bytes key) {
    return find(key, 0);
  }

  /// The index of the child for the keys just below `key`.
  int findBelow(Bytes key) {
    return find(key, -1);
  }

  /// The last child whose separator compares with `key` as `most` or less.
  private int find(Bytes key, int most) {
    int side = KeyPrefix.compareStart(common, key);
    if (side != 0) {
      return side < 0 ? 0 : children.length - 1;
    }
    long prefix = KeyPrefix.of(key, common.length);
    int low = Math.max(0, KeyPrefix.below(prefixes, prefixes.length, prefix) - 1);
    int high = low;
    while (high + 1 < prefixes.length && prefixes[high + 1] == prefix) {
      high++;
    }
    // The prefixes usually differ, so at most one separator is left.
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (Integer.signum(separators[middle].compareTo(key)) <= most) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  /// Another page in which `left` and `right` are in the place of the child at `at`.
  PackedInner with(int at, Object left, Bytes separator, Object right) {
    int size = children.length;
    var moreChildren = new Object[size + 1];
    var moreSeparators = new Bytes[size + 1];
    System.arraycopy(children, 0, moreChildren, 0, at);
    System.arraycopy(children, at + 1, moreChildren, at + 2, size - at - 1);
    System.arraycopy(separators, 0, moreSeparators, 0, at + 1);
    System.arraycopy(separators, at + 1, moreSeparators, at + 2, size - at - 1);
    moreChildren[at] = left;
    moreChildren[at + 1] = right;
    moreSeparators[at + 1] = separator;
    if (KeyPrefix.compareStart(common, separator) != 0) {
      return anew(moreChildren, moreSeparators, shared(moreSeparators));
    }
    var morePrefixes = new long[size + 1];
    System.arraycopy(prefixes, 0, morePrefixes, 0, at + 1);
    System.arraycopy(prefixes, at + 1, morePrefixes, at + 2, size - at - 1);
    morePrefixes[at + 1] = KeyPrefix.of(separator, common.length);
    return new PackedInner(moreChildren, moreSeparators, common, morePrefixes);
  }

  /// Another page with the children from `from` to `to`.
  PackedInner part(int from, int to) {
    var some = new Object[to - from];
    var their = new Bytes[to - from];
    System.arraycopy(children, from, some, 0, to - from);
    System.arraycopy(separators, from, their, 0, to - from);
    int shared = shared(their);
    if (shared >= common.length + WORTH_LOOKING || alike(from + 1, to - 1)) {
      return anew(some, their, shared);
    }
    return new PackedInner(some, their, common, Arrays.copyOfRange(prefixes, from, to));
  }

  /// Whether the prefixes tell nothing of the separators from `first` to `last`.
  private boolean alike(int first, int last) {
    return first < last && prefixes[first] == prefixes[last];
  }

  long bytes() {
    return OBJECT_BYTES + 4L * ARRAY_BYTES + (16L + SEPARATOR_BYTES) * children.length;
  }
}
