package io.concordkv.storage.engine.memory;

import java.util.Arrays;

/// A queue of retired items, such as memory blocks. An item can be reused when no open epoch can
/// access it any more.
public final class RetiredMemory {
  /// The memory of an item in this queue.
  private static final int ITEM_BYTES = 2 * Long.BYTES;

  private final Epochs epochs;

  /// A ring of the items. Its length is a power of two.
  private long[] items = new long[16];

  /// The epoch in which each item was retired, in the same slots.
  private long[] numbers = new long[16];

  /// The slot of the oldest item.
  private int first;

  /// The number of items.
  private int size;

  public RetiredMemory(Epochs epochs) {
    this.epochs = epochs;
  }

  /// Retires `item`, which must not be negative, and stands for `bytes` of memory.
  public void add(long item, long bytes) {
    epochs.retired(bytes + ITEM_BYTES);
    if (size == items.length) {
      long[] moreItems = Arrays.copyOf(items, 2 * size);
      long[] moreNumbers = Arrays.copyOf(numbers, 2 * size);
      System.arraycopy(items, 0, moreItems, size, first);
      System.arraycopy(numbers, 0, moreNumbers, size, first);
      items = moreItems;
      numbers = moreNumbers;
    }
    int at = (first + size++) & (items.length - 1);
    items[at] = item;
    numbers[at] = epochs.now();
  }

  /// Removes and returns an item that no reader can access; -1 if there is none.
  public long poll() {
    if (size == 0 || numbers[first] > epochs.oldest()) {
      return -1;
    }
    long item = items[first];
    first = (first + 1) & (items.length - 1);
    size--;
    return item;
  }
}
