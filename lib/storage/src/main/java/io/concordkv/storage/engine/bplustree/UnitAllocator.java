package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.storage.engine.bplustree.page.PageCache;
import io.concordkv.storage.engine.bplustree.page.PageFormat;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;

/// The map of used units of a file. Used by the loop and by the worker of a checkpoint at the same
/// time.
///
/// Views may still read pages that a checkpoint removed from the tree. Each such page waits in the
/// list of the newest tree that contains it. When that tree has no more readers, the page moves to
/// the list of the next older tree that contains it, or is freed if there is none. So a long-lived
/// view keeps only the pages that it can read (like the deadlists of ZFS).
final class UnitAllocator {
  private static final long[] NONE = new long[0];

  private final ReentrantLock lock = new ReentrantLock();
  private final PageCache cache;

  /// The removed pages, by the generation of the tree whose end they wait for.
  private final TreeMap<Long, FreedPages> waiting = new TreeMap<>();

  /// One bit for each unit, set while the unit is in use.
  private long[] taken = NONE;

  /// The number of set bits.
  private long takenUnits;

  /// The start of the search for one unit, and for several adjacent ones. No unit is free below the
  /// first. The second is reset when units are freed.
  private long nextOne;

  /// The unit at which the search for several adjacent units starts.
  private long nextMany;

  UnitAllocator(PageCache cache) {
    this.cache = cache;
  }

  /// Loads a stored map.
  void load(long[] image) {
    taken = image.clone();
    takenUnits = 0;
    for (var word : taken) {
      takenUnits += Long.bitCount(word);
    }
  }

  /// Marks the first `units` units as used.
  void reserve(long units) {
    for (long unit = 0; unit < units; unit++) {
      if (!isTaken(unit)) {
        set(unit, 1);
      }
    }
  }

  /// Allocates `units` adjacent units and returns the first.
  long allocate(int units) {
    lock.lock();
    try {
      long at = units == 1 ? nextFree(nextOne) : nextRun(units);
      set(at, units);
      if (units == 1) {
        nextOne = at + 1;
      } else {
        nextMany = at + units;
      }
      return at;
    } finally {
      lock.unlock();
    }
  }

  /// Registers the tree `generation`, which may be read from now on.
  void begin(long generation) {
    lock.lock();
    try {
      waiting.put(generation, new FreedPages());
    } finally {
      lock.unlock();
    }
  }

  /// Removes the pages `dead`, which the live tree `generation` contains and later trees do not.
  void retire(long generation, FreedPages dead) {
    lock.lock();
    try {
      var list = waiting.get(generation);
      Check.that(list != null, "pages are retired from a living tree");
      settle(generation, dead);
    } finally {
      lock.unlock();
    }
  }

  /// Removes the tree `generation`, which has no more readers. Returns whether it was the last one.
  boolean end(long generation) {
    lock.lock();
    try {
      var list = waiting.remove(generation);
      Check.that(list != null, "a tree is released once");
      if (list != null) {
        var older = waiting.lowerKey(generation);
        settle(older == null ? -1 : older, list);
      }
      return waiting.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /// Whether a tree before the newest one still has readers.
  boolean hasOlderTrees() {
    lock.lock();
    try {
      return waiting.size() > 1;
    } finally {
      lock.unlock();
    }
  }

  /// Frees pages that never became part of a tree.
  void freeAll(FreedPages pages) {
    lock.lock();
    try {
      for (int i = 0; i < pages.count(); i++) {
        free(pages.place(i));
      }
    } finally {
      lock.unlock();
    }
  }

  /// Frees the pages that no live tree up to `generation` contains.
  private void settle(long generation, FreedPages dead) {
    for (int i = 0; i < dead.count(); i++) {
      var list = dead.generation(i) > generation ? null : waiting.get(generation);
      if (list != null) {
        list.add(dead.place(i), dead.generation(i));
      } else {
        free(dead.place(i));
      }
    }
  }

  private void free(long place) {
    long unit = PageFormat.unit(place);
    int units = PageFormat.units(place);
    cache.remove(place);
    for (int i = 0; i < units; i++) {
      if (!isTaken(unit + i)) {
        throw new CorruptionError(
            "unit %d of a tree file is freed although it is unused: two pages refer to it, or the"
                    .formatted(unit + i)
                + " page of taken units is not one of this tree"
                + CorruptionError.ADVICE);
      }
      taken[(int) ((unit + i) >>> 6)] &= ~(1L << (unit + i));
    }
    takenUnits -= units;
    nextOne = Math.min(nextOne, unit);
    nextMany = Math.min(nextMany, unit);
  }

  /// The map for the next tree: all used units except removed pages and `dead`.
  long[] image(FreedPages dead) {
    lock.lock();
    try {
      var image = Arrays.copyOf(taken, words(endUnits()));
      for (var list : waiting.values()) {
        clear(image, list);
      }
      clear(image, dead);
      return image;
    } finally {
      lock.unlock();
    }
  }

  /// The length of the map in words if `more` units are allocated first.
  int imageWords(int more) {
    lock.lock();
    try {
      return words(endUnits() + more);
    } finally {
      lock.unlock();
    }
  }

  /// The position behind the last used unit.
  long end() {
    lock.lock();
    try {
      return endUnits();
    } finally {
      lock.unlock();
    }
  }

  long takenUnits() {
    lock.lock();
    try {
      return takenUnits;
    } finally {
      lock.unlock();
    }
  }

  boolean contains(long place) {
    lock.lock();
    try {
      for (int i = 0; i < PageFormat.units(place); i++) {
        if (!isTaken(PageFormat.unit(place) + i)) {
          return false;
        }
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  long memoryBytes() {
    lock.lock();
    try {
      return 8L * taken.length;
    } finally {
      lock.unlock();
    }
  }

  private long endUnits() {
    for (int word = taken.length - 1; word >= 0; word--) {
      if (taken[word] != 0) {
        return 64L * word + 64 - Long.numberOfLeadingZeros(taken[word]);
      }
    }
    return 0;
  }

  private long nextFree(long from) {
    int word = (int) (from >>> 6);
    long free = word < taken.length ? ~taken[word] & -1L << from : -1L << from;
    while (free == 0) {
      word++;
      free = word < taken.length ? ~taken[word] : -1L;
    }
    return 64L * word + Long.numberOfTrailingZeros(free);
  }

  private long nextRun(int units) {
    long start = nextFree(nextMany);
    long at = start + 1;
    while (at < start + units) {
      if (isTaken(at)) {
        start = nextFree(at);
        at = start;
      }
      at++;
    }
    return start;
  }

  private boolean isTaken(long unit) {
    long word = unit >>> 6;
    return word < taken.length && (taken[(int) word] & 1L << unit) != 0;
  }

  private void set(long unit, int units) {
    int needed = words(unit + units);
    if (needed > taken.length) {
      taken = Arrays.copyOf(taken, Math.max(needed, taken.length * 5 / 4 + 16));
    }
    for (long at = unit; at < unit + units; at++) {
      taken[(int) (at >>> 6)] |= 1L << at;
    }
    takenUnits += units;
  }

  private static void clear(long[] image, FreedPages dead) {
    for (int i = 0; i < dead.count(); i++) {
      long unit = PageFormat.unit(dead.place(i));
      for (long at = unit; at < unit + PageFormat.units(dead.place(i)); at++) {
        image[(int) (at >>> 6)] &= ~(1L << at);
      }
    }
  }

  private static int words(long units) {
    return (int) ((units + 63) >>> 6);
  }
}
