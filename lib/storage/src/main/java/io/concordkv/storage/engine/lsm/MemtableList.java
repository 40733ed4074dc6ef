package io.concordkv.storage.engine.lsm;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.compaction.ReclaimPlan;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.options.MemtableOptions;
import io.concordkv.storage.engine.memtable.Memtable;
import io.concordkv.storage.engine.memtable.MemtableBudget;
import io.concordkv.storage.engine.run.TombstoneCache;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The writes that are not in tables yet: the active memtable and the frozen ones that wait for
/// their flush; and the marks of the newest write and the newest durable one. Belongs to the loop.
final class MemtableList {
  private final MemtableOptions options;
  private final TombstoneCache tombstones;
  final MemtableBudget budget;

  /// Newest first; only the first is writable. A view keeps the array of its moment.
  private Memtable[] all;

  /// The merges that come with the flush of each frozen memtable, oldest first.
  private final List<ReclaimPlan> plans = new ArrayList<>();

  /// The sequence number of the last write.
  private long sequence;

  /// The mark of the last write.
  private long mark;

  /// The mark of the last write that is in a table.
  private long durableMark;

  MemtableList(MemtableOptions options, TombstoneCache tombstones, long durableMark) {
    this.options = options;
    this.tombstones = tombstones;
    this.budget = new MemtableBudget(options.bytes());
    this.all = new Memtable[0];
    restart(durableMark);
  }

  void write(WriteBatch batch) {
    tombstones.write(batch);
    sequence = all[0].write(batch, sequence + 1);
    mark = all[0].mark();
  }

  /// The sequence number of the newest batch.
  long sequence() {
    return sequence;
  }

  long mark() {
    return mark;
  }

  long durableMark() {
    return durableMark;
  }

  /// The number of frozen memtables.
  int waiting() {
    return all.length - 1;
  }

  boolean areFull() {
    return waiting() >= options.most() || budget.isExhausted(all);
  }

  boolean isActiveFull() {
    return all[0].isFull(budget.memtableBytes());
  }

  /// Whether there are writes since the last rotation.
  boolean isDirty() {
    long before = waiting() > 0 ? all[1].mark() : durableMark;
    return !all[0].isEmpty() || all[0].mark() != before;
  }

  /// Whether all writes are in tables.
  boolean areFlushed() {
    return waiting() == 0 && !isDirty();
  }

  /// Freezes the active memtable and starts a new one.
  void rotate() {
    rotate(ReclaimPlan.NONE);
  }

  void rotate(ReclaimPlan plan) {
    plans.add(plan);
    all = create().ahead(all);
  }

  private Memtable create() {
    return options.withBytes(budget.memtableBytes()).create(mark, sequence);
  }

  /// The plan of the oldest memtable; none from the second call on.
  ReclaimPlan takePlan() {
    return plans.set(0, ReclaimPlan.NONE);
  }

  List<Memtable> all() {
    return List.of(all);
  }

  /// The memtable to flush next.
  Memtable oldest() {
    return all[all.length - 1];
  }

  /// Removes the oldest memtable, which is in a table now. Returns the sequence number up to which
  /// all writes are in tables.
  long flushed() {
    var gone = oldest();
    budget.retire(gone);
    plans.removeFirst();
    all = Arrays.copyOf(all, all.length - 1);
    durableMark = gone.mark();
    return areFlushed() ? sequence : gone.sequence();
  }

  /// Starts anew after all content up to `durable` is in tables.
  void restart(long durable) {
    plans.clear();
    tombstones.clear();
    mark = durable;
    durableMark = durable;
    Arrays.stream(all).forEach(budget::retire);
    all = new Memtable[] {create()};
  }

  /// Records the mark of ingested tables. All earlier writes are durable.
  void ingested(long newMark) {
    tombstones.clear();
    mark = Math.max(mark, newMark);
    durableMark = mark;
    all[0].wrote(sequence, mark);
  }

  @Nullable Bytes get(Levels levels, Bytes key) {
    return LsmView.get(all, all[0].ranges(), sequence, levels, key);
  }

  LsmView view(Levels levels, Consumer<Levels> release) {
    return new LsmView(all, sequence, levels, release, tombstones.snapshot());
  }

  /// The approximate number of pairs, with `levels` below the memtables.
  long count(Levels levels) {
    long changed = Arrays.stream(all).mapToLong(Memtable::growth).sum();
    var above = Arrays.stream(all).map(each -> each.ranges().united()).toList();
    return Math.max(0, levels.count(above) + changed);
  }

  long bytes() {
    return activeBytes() + frozenBytes();
  }

  long activeBytes() {
    return all[0].bytes();
  }

  long frozenBytes() {
    long bytes = 0;
    for (int i = 1; i < all.length; i++) {
      bytes += all[i].bytes();
    }
    return bytes;
  }

  /// The backlog of memtables from 0 to 1, where writers should stop. Half of the allowed memtables
  /// cause no pressure.
  ///
  /// @param flushed the part of the oldest memtable that is already in a table, from 0 to 1
  double pressure(double flushed) {
    double full = (double) all[0].bytes() / budget.memtableBytes();
    double memory = waiting() == 0 ? 0 : waiting() + full - flushed;
    double half = options.most() / 2.0;
    return (memory - half) / half;
  }
}
