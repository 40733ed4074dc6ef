package io.concordkv.storage.engine.run;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Merges several runs in one direction, each key once, with a binary heap of the runs by current
/// key. The newest run with a key wins. An older run that enters a deleted range of a newer one
/// skips to its end.
public final class MergingIterator {
  private static final class Source {
    final SortedRun run;
    final int age;
    Bytes key = Bytes.EMPTY;

    Source(SortedRun run, int age) {
      this.run = run;
      this.age = age;
    }
  }

  /// The range tombstones of a run, which apply to older runs.
  private static final class Eraser {
    final RangeTombstones deletions;
    final int age;
    RangeTombstones.@Nullable Stretch near;

    Eraser(RangeTombstones deletions, int age) {
      this.deletions = deletions;
      this.age = age;
    }

    /// The deleted range around `key`; null if `key` is not deleted.
    @Nullable KeyRange around(Bytes key) {
      var stretch = near;
      if (stretch == null || !stretch.range().contains(key)) {
        stretch = deletions.around(key);
        near = stretch;
      }
      return stretch.deleted() ? stretch.range() : null;
    }
  }

  private final Source[] sources;
  private final Source[] heap;

  /// The runs with range tombstones, newest first.
  private final Eraser[] erasers;

  private final boolean ascending;

  /// The number of runs in the heap, which are those with a position.
  private int size;

  /// Whether keys below a range tombstone are returned, too.
  private boolean showsDeleted;

  /// @param runs newest first
  public MergingIterator(List<SortedRun> runs, Order order) {
    sources = new Source[runs.size()];
    var deleting = new ArrayList<Eraser>();
    for (int i = 0; i < sources.length; i++) {
      sources[i] = new Source(runs.get(i), i);
      var deletions = runs.get(i).deletions();
      if (deletions != null) {
        deleting.add(new Eraser(deletions, i));
      }
    }
    erasers = deleting.toArray(Eraser[]::new);
    heap = new Source[sources.length];
    ascending = order == Order.ASCENDING;
  }

  /// Shows the first entry of a run in each deleted range as a tombstone, instead of hiding it. A
  /// [TombstoneCache] then covers series of such ranges, too. Check [#deletes] before [#value].
  void showDeleted() {
    showsDeleted = true;
  }

  public boolean valid() {
    return size > 0;
  }

  /// Ascending only: seeks the first key at or above `key`.
  public void toCeiling(Bytes key) {
    size = 0;
    for (var source : sources) {
      source.run.toCeiling(key);
      push(source);
    }
    passDeleted();
  }

  /// Descending only: seeks the last key below `key`, or the very last for null.
  public void toLower(@Nullable Bytes key) {
    size = 0;
    for (var source : sources) {
      source.run.toLower(key);
      push(source);
    }
    passDeleted();
  }

  /// Moves to the next key in the order.
  public void step() {
    boolean alone = size == 1;
    var key = heap[0].key;
    do {
      var top = heap[0];
      if (showsDeleted && skipRange(top)) {
        continue;
      } else if (ascending) {
        top.run.next();
      } else {
        top.run.previous();
      }
      moved(top);
      // Each run has a key only once.
    } while (!alone && size > 0 && heap[0].key.equals(key));
    passDeleted();
  }

  /// Moves to `key`, or to the next one in the order.
  public void advance(Bytes key) {
    while (size > 0 && isBefore(heap[0].key, key)) {
      var top = heap[0];
      if (ascending) {
        top.run.toCeiling(key);
      } else {
        top.run.toLower(key.successor());
      }
      moved(top);
    }
    passDeleted();
  }

  /// Skips entries that a newer run deletes.
  private void passDeleted() {
    boolean skips = !showsDeleted && erasers.length > 0;
    while (skips && size > 0) {
      skips = skipRange(heap[0]);
    }
  }

  /// Moves the run on top past the deleted range around its key. Returns false if there is none.
  private boolean skipRange(Source top) {
    var deleted = deletedAbove(top);
    if (deleted == null) {
      return false;
    }
    if (!ascending) {
      top.run.toLower(deleted.from());
      moved(top);
    } else if (deleted.to() != null) {
      top.run.toCeiling(deleted.to());
      moved(top);
    } else {
      heap[0] = heap[--size];
      sink();
    }
    return true;
  }

  private @Nullable KeyRange deletedAbove(Source source) {
    for (var eraser : erasers) {
      if (eraser.age >= source.age) {
        break;
      }
      var deleted = eraser.around(source.key);
      if (deleted != null) {
        return deleted;
      }
    }
    return null;
  }

  /// Restores the heap after the run on top has moved.
  private void moved(Source top) {
    if (top.run.valid()) {
      top.key = top.run.key();
    } else {
      heap[0] = heap[--size];
    }
    sink();
  }

  public Bytes key() {
    return heap[0].key;
  }

  /// Null for a tombstone.
  public @Nullable Bytes value() {
    return heap[0].run.value();
  }

  /// Whether the current entry is a tombstone.
  public boolean deletes() {
    return (showsDeleted && deletedAbove(heap[0]) != null) || heap[0].run.deletes();
  }

  /// The location of the current value if it is separated, and otherwise null.
  public @Nullable ValueReference reference() {
    return heap[0].run.reference();
  }

  private void push(Source source) {
    if (!source.run.valid()) {
      return;
    }
    source.key = source.run.key();
    int at = size++;
    while (at > 0) {
      int parent = (at - 1) >>> 1;
      if (!less(source, heap[parent])) {
        break;
      }
      heap[at] = heap[parent];
      at = parent;
    }
    heap[at] = source;
  }

  private void sink() {
    if (size < 2) {
      return;
    }
    var source = Objects.requireNonNull(heap[0]);
    int at = 0;
    for (int child = 1; child < size; child = 2 * at + 1) {
      if (child + 1 < size && less(heap[child + 1], heap[child])) {
        child++;
      }
      if (!less(heap[child], source)) {
        break;
      }
      heap[at] = heap[child];
      at = child;
    }
    heap[at] = source;
  }

  private boolean isBefore(Bytes a, Bytes b) {
    int order = a.compareTo(b);
    return ascending ? order < 0 : order > 0;
  }

  private boolean less(Source a, Source b) {
    int order = a.key.compareTo(b.key);
    if (order == 0) {
      return a.age < b.age;
    }
    return ascending == order < 0;
  }
}
