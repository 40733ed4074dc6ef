package io.concordkv.storage.engine.bplustree.page;

import static io.concordkv.storage.engine.bplustree.page.PageFormat.ENTRY_BYTES;
import static io.concordkv.storage.engine.bplustree.page.PageFormat.HEADER_BYTES;
import static io.concordkv.storage.engine.bplustree.page.PageFormat.HEAD_BYTES;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A view of a checked page. Pages are immutable, so any thread may read them. The cache keeps only
/// the bytes.
///
/// The first eight bytes of each key (its head) lie side by side in key order, each with the offset
/// of its cell. A search touches few cache lines, and cells only if heads are equal.
public final class TreePage {
  /// Each search step reduces the range to one of this number of parts.
  private static final int WAYS = 8;

  private static final int LINE_BYTES = 64;

  /// The usual end of the heads in a leaf with small pairs.
  private static final int HEADS_BYTES = 8 * LINE_BYTES;

  public final byte[] data;
  public final long place;
  public final long generation;
  public final int type;
  public final int level;
  public final int count;
  private final int prefix;
  private final int entries;
  private final int children;

  /// See [#touch].
  final int touched;

  /// `data` has exactly the length of the page.
  public TreePage(byte[] data, long place) {
    this.data = data;
    this.place = place;
    generation = (long) PageFormat.LONG.get(data, PageFormat.GENERATION_AT);
    type = data[PageFormat.TYPE_AT];
    level = data[PageFormat.LEVEL_AT];
    count = (int) PageFormat.INT.get(data, PageFormat.COUNT_AT);
    prefix = (int) PageFormat.INT.get(data, PageFormat.PREFIX_AT);
    entries = HEADER_BYTES + prefix;
    children = entries + ENTRY_BYTES * count;
    touched = touch(data);
  }

  /// Reads one byte of each cache line with heads. The position of the heads is in the page header,
  /// so a search would wait for two cache misses in sequence; this overlaps them. The sum has no
  /// meaning. It only keeps the compiler from removing the reads.
  private static int touch(byte[] data) {
    int sum = 0;
    if (data.length >= HEADS_BYTES) {
      for (int at = LINE_BYTES; at < HEADS_BYTES; at += LINE_BYTES) {
        sum += data[at];
      }
    }
    return sum;
  }

  /// Whether the structure of the page is valid, so that no later access leaves its bounds. The
  /// order of the keys is not checked.
  ///
  /// A correct checksum alone does not prove that. So each page is checked once when it is read
  /// from the file.
  public boolean isWhole() {
    return switch (type) {
      case PageFormat.LEAF -> level == 0 && hasCells();
      case PageFormat.BRANCH -> level > 0 && hasCells();
      case PageFormat.LARGE -> level == 0 && count == 0;
      case PageFormat.SPACE -> level == 0 && data.length - HEADER_BYTES == 8L * count;
      default -> false;
    };
  }

  private boolean hasCells() {
    long fixed = isLeaf() ? ENTRY_BYTES : ENTRY_BYTES + PageFormat.REFERENCE_BYTES;
    long cells = HEADER_BYTES + (long) prefix + fixed * count;
    if (count < 1 || prefix < 0 || cells > data.length) {
      return false;
    }
    for (int i = 0; i < count; i++) {
      if (slot(i) < cells || !isCellWhole(slot(i))) {
        return false;
      }
    }
    return true;
  }

  private boolean isCellWhole(int at) {
    int behind = PageFormat.varintEnd(data, at);
    int valueBytes = 0;
    if (isLeaf() && behind > 0) {
      int codeAt = behind;
      behind = PageFormat.varintEnd(data, codeAt);
      int code = behind < 0 ? 0 : PageFormat.value(PageFormat.varint(data, codeAt));
      valueBytes = (code & 1) != 0 ? PageFormat.REFERENCE_BYTES : code >>> 1;
    }
    if (behind < 0) {
      return false;
    }
    int length = PageFormat.value(PageFormat.varint(data, at)) - prefix;
    long tail = Math.max(0, length - HEAD_BYTES);
    return length >= 0 && behind + tail + valueBytes <= data.length;
  }

  /// Whether the page matches the kind of a reference: a level of the tree, or one of the other
  /// kinds in [PageFormat].
  public boolean is(int kind) {
    return switch (kind) {
      case PageFormat.ON_ANY_LEVEL -> type == PageFormat.LEAF || type == PageFormat.BRANCH;
      case PageFormat.OF_A_VALUE -> type == PageFormat.LARGE;
      case PageFormat.OF_UNITS -> type == PageFormat.SPACE;
      default -> level == kind && (type == PageFormat.LEAF || type == PageFormat.BRANCH);
    };
  }

  public boolean isLeaf() {
    return level == 0;
  }

  /// The index of `key`, or `-(i + 1)` if its place is `i`.
  public int find(Bytes key) {
    byte[] array = key.sharedArray();
    int from = key.sharedOffset();
    int length = key.length();
    if (prefix > 0) {
      int order = comparePrefix(array, from, length);
      if (order != 0) {
        return order < 0 ? -1 : -count - 1;
      }
    }
    long head = head(array, from + prefix, length - prefix) ^ Long.MIN_VALUE;
    int low = below(head);
    if (low == count || headAt(low) != head) {
      return -low - 1;
    }
    return findBehindHead(low, head, array, from, length);
  }

  /// The number of keys below `key`, which is the index of the first key at or above it.
  public int ceiling(Bytes key) {
    int found = find(key);
    return found >= 0 ? found : -found - 1;
  }

  /// The number of heads below `head`.
  ///
  /// Each step compares seven heads without branches and then continues in one of eight parts. The
  /// cache misses of a step overlap, unlike those of a binary search, and no branch is
  /// mispredicted.
  private int below(long head) {
    int low = 0;
    int size = count;
    while (size >= 2 * WAYS) {
      int step = size / WAYS;
      int passed = 0;
      for (int i = 1; i < WAYS; i++) {
        passed += headAt(low + i * step - 1) < head ? 1 : 0;
      }
      low += passed * step;
      size -= (WAYS - 1) * step;
    }
    int passed = 0;
    for (int i = low; i < low + size; i++) {
      passed += headAt(i) < head ? 1 : 0;
    }
    return low + passed;
  }

  /// Searches the keys from `first` on that have the same head. Returns the index of the key, or
  /// `-(i + 1)` if its place is `i`.
  private int findBehindHead(int first, long head, byte[] array, int from, int length) {
    int low = first;
    int high = first + 1;
    while (high < count && headAt(high) == head) {
      high++;
    }
    while (low < high) {
      int middle = (low + high) >>> 1;
      int order = compareBehindHead(middle, array, from, length);
      if (order == 0) {
        return middle;
      }
      if (order < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return -low - 1;
  }

  /// The index of the child for `key` in a branch.
  public int childFor(Bytes key) {
    int found = find(key);
    return found >= 0 ? found : Math.max(0, -found - 2);
  }

  public long childPlace(int index) {
    return (long) PageFormat.LONG.get(data, children + PageFormat.REFERENCE_BYTES * index);
  }

  public long childGeneration(int index) {
    return (long) PageFormat.LONG.get(data, children + PageFormat.REFERENCE_BYTES * index + 8);
  }

  public int keyLength(int index) {
    return PageFormat.value(PageFormat.varint(data, slot(index)));
  }

  public Bytes key(int index) {
    var key = new byte[keyLength(index)];
    copyKey(index, key, 0);
    return Bytes.wrap(key);
  }

  /// Copies the key into `target`, which must be large enough.
  void copyKey(int index, byte[] target, int at) {
    int length = keyLength(index);
    System.arraycopy(data, HEADER_BYTES, target, at, Math.min(prefix, length));
    int inHead = Math.min(HEAD_BYTES, length - prefix);
    System.arraycopy(data, entries + ENTRY_BYTES * index, target, at + prefix, inHead);
    int tail = length - prefix - HEAD_BYTES;
    if (tail > 0) {
      System.arraycopy(data, tailAt(index), target, at + prefix + HEAD_BYTES, tail);
    }
  }

  /// Whether a value has a page of its own. [#valueAt] is the offset of the reference to it then.
  public boolean isLarge(int index) {
    return (PageFormat.value(valueVarint(index)) & 1) != 0;
  }

  public int valueLength(int index) {
    return PageFormat.value(valueVarint(index)) >>> 1;
  }

  int valueAt(int index) {
    long length = PageFormat.varint(data, slot(index));
    int behind = PageFormat.behind(PageFormat.varint(data, PageFormat.behind(length)));
    return behind + Math.max(0, PageFormat.value(length) - prefix - HEAD_BYTES);
  }

  /// The value as a window into the leaf; null if it is large.
  public @Nullable Bytes smallValue(int index) {
    long length = PageFormat.varint(data, slot(index));
    long code = PageFormat.varint(data, PageFormat.behind(length));
    if ((PageFormat.value(code) & 1) != 0) {
      return null;
    }
    int tail = Math.max(0, PageFormat.value(length) - prefix - HEAD_BYTES);
    return Bytes.wrap(data, PageFormat.behind(code) + tail, PageFormat.value(code) >>> 1);
  }

  /// The place of a large value.
  public long largePlace(int index) {
    return (long) PageFormat.LONG.get(data, valueAt(index));
  }

  public long largeGeneration(int index) {
    return (long) PageFormat.LONG.get(data, valueAt(index) + 8);
  }

  /// The value in a page for a large value.
  public Bytes content() {
    Check.that(type == PageFormat.LARGE, "only a large value is the content of its page");
    return Bytes.wrap(data, HEADER_BYTES, data.length - HEADER_BYTES);
  }

  private long valueVarint(int index) {
    return PageFormat.varint(data, PageFormat.behind(PageFormat.varint(data, slot(index))));
  }

  private int tailAt(int index) {
    int behind = PageFormat.behind(PageFormat.varint(data, slot(index)));
    return isLeaf() ? PageFormat.behind(PageFormat.varint(data, behind)) : behind;
  }

  private int slot(int index) {
    return (int) PageFormat.INT.get(data, entries + ENTRY_BYTES * index + HEAD_BYTES);
  }

  /// The sign bit is flipped so that a signed comparison gives the unsigned order.
  private long headAt(int index) {
    return (long) PageFormat.LONG.get(data, entries + ENTRY_BYTES * index) ^ Long.MIN_VALUE;
  }

  private int comparePrefix(byte[] array, int from, int length) {
    int shared = Math.min(prefix, length);
    int order =
        Arrays.compareUnsigned(
            array, from, from + shared, data, HEADER_BYTES, HEADER_BYTES + shared);
    return order == 0 && shared < prefix ? -1 : order;
  }

  /// Compares the key at `index` with a key that has the same head. If a key ends within its head,
  /// the shorter key is lower, because heads are padded with zeros.
  private int compareBehindHead(int index, byte[] array, int from, int length) {
    int here = keyLength(index) - prefix;
    int there = length - prefix;
    if (here <= HEAD_BYTES || there <= HEAD_BYTES) {
      return Integer.compare(here, there);
    }
    int tail = tailAt(index);
    return Arrays.compareUnsigned(
        data, tail, tail + here - HEAD_BYTES, array, from + prefix + HEAD_BYTES, from + length);
  }

  /// The first eight of `length` bytes, padded with zeros.
  public static long head(byte[] array, int from, int length) {
    if (length >= HEAD_BYTES) {
      return (long) PageFormat.LONG.get(array, from);
    }
    long head = 0;
    for (int i = 0; i < length; i++) {
      head |= (array[from + i] & 0xFFL) << (56 - 8 * i);
    }
    return head;
  }
}
