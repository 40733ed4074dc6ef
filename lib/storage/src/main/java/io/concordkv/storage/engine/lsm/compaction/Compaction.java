package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.lsm.level.LevelRun;
import io.concordkv.storage.engine.lsm.level.LevelTombstones;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.level.TableStore;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import io.concordkv.storage.engine.run.DeletedRanges;
import io.concordkv.storage.engine.run.MergingIterator;
import io.concordkv.storage.engine.run.SortedRun;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Merges sorted runs into one, in steps by workers. It holds the levels of its start. Meanwhile
/// data below the target in the same key range can only disappear ([CompactionTask#isDisjoint]).
public final class Compaction {
  public final CompactionTask task;
  final Levels levels;
  private final TableStore store;
  private final LongSupplier ids;
  private final MergingIterator merge;

  /// The value files whose live values move to new files.
  private final TreeSet<Long> left = new TreeSet<>();

  private final long inputBytes;
  private final long tableBytes;

  /// The written tables. The list is empty until the merge is complete.
  private List<Table> outputs = List.of();

  /// Null until the first step.
  private @Nullable CompactionOutput output;

  /// The size of the input that is merged so far.
  private long mergedBytes;

  /// The bytes of tables and values to read, and the number of entries in them.
  final long workBytes;

  private final long inputEntries;

  /// The number of keys that are merged so far.
  private long mergedEntries;

  /// The completed part of the estimated work, which the loop reads.
  private volatile long doneBytes;

  /// Whether the compaction is installed or abandoned.
  private boolean over;

  /// The merged part of the input, from 0 to 1.
  private volatile double progress;

  /// Whether the worker must return to the loop after its current step.
  private volatile boolean yields;

  /// @param ids supplies the ids of new files
  /// @param moved the values of the inputs that move to new files
  Compaction(
      TableStore store,
      LongSupplier ids,
      CompactionTask task,
      Levels levels,
      long tableBytes,
      List<ValueFileUsage> moved) {
    this.store = store;
    this.ids = ids;
    this.task = task;
    this.levels = levels.retain();
    var runs = new ArrayList<SortedRun>();
    for (var source : task.sources()) {
      var deletions = LevelTombstones.of(source.tables());
      runs.add(new LevelRun(source.tables(), deletions, false, KeyRange.ALL));
    }
    this.merge = new MergingIterator(runs, Order.ASCENDING);
    this.tableBytes = tableBytes;
    moved.forEach(use -> left.add(use.file()));
    this.inputBytes = Math.max(1, task.bytes());
    workBytes = task.moves() ? 0 : task.bytes() + ValueFileUsage.bytes(moved);
    inputEntries = task.inputs().stream().mapToLong(table -> table.info().entries()).sum();
  }

  /// Merges about 1 MiB. Returns true when all output is durable.
  private boolean step() {
    if (store.isClosed()) {
      return false;
    }
    var out = output;
    if (out == null) {
      out = begin();
    }
    long merged = 0;
    for (; merge.valid(); merge.step(), mergedEntries++) {
      if (merged >= store.stepBytes()) {
        mergedBytes += merged;
        doneBytes = (long) ((double) workBytes * mergedEntries / inputEntries);
        // An estimate: inputs may be compressed, merged bytes are not.
        progress = Math.min(1, (double) mergedBytes / inputBytes);
        return false;
      }
      var key = merge.key();
      merged += key.length();
      // A tombstone is needed as long as a deeper level may have the key.
      if (merge.deletes() && !levels.mayHaveBelow(task.target(), key)) {
        continue;
      }
      var reference = merge.reference();
      if (reference != null && !left.contains(reference.file())) {
        if (!reference.hasHead()) {
          // Stored by format 5 or earlier.
          merged += reference.length();
          reference = reference.describing(Objects.requireNonNull(merge.value()));
        }
        out.pass(key, reference);
        continue;
      }
      var value = merge.value();
      merged += value == null ? 0 : value.length();
      out.add(key, value);
    }
    outputs = store.publish(out.finish());
    doneBytes = workBytes;
    return true;
  }

  /// Reads the range tombstones of the inputs and seeks the first key.
  private CompactionOutput begin() {
    long mark = task.inputs().stream().mapToLong(table -> table.info().mark()).max().orElse(0);
    var out =
        new CompactionOutput(
            store, ids, task.target(), tableBytes, mark, needed(task, levels), levels);
    output = out;
    merge.toCeiling(Bytes.EMPTY);
    return out;
  }

  /// The range tombstones of all inputs that a deeper level may still need. The merge applies them
  /// to the inputs themselves.
  private static DeletedRanges needed(CompactionTask task, Levels levels) {
    var ranges = new ArrayList<KeyRange>();
    task.inputs().forEach(table -> ranges.addAll(table.ranges().list()));
    var all = DeletedRanges.of(ranges).list();
    return DeletedRanges.of(
        all.stream().filter(range -> levels.mayHaveBelow(task.target(), range)).toList());
  }

  /// The approximate progress from 0 to 1.
  double progress() {
    return progress;
  }

  /// The finished part of [#workBytes]. It errs on the low side, since hidden entries do not count.
  long doneBytes() {
    return doneBytes;
  }

  /// Sets whether the worker returns to the loop after the next step, even if work is left.
  void yieldAfterStep(boolean wanted) {
    yields = wanted;
  }

  /// Whether the compaction was aborted, on request or by a full disk.
  boolean isOver() {
    return over;
  }

  /// The bytes written to files.
  long bytes() {
    return Levels.bytes(outputs) + (output == null ? 0 : output.valueBytes());
  }

  /// The resulting tables with their level, once it is finished.
  public List<Levels.Placed> placed() {
    var tables = task.moves() ? task.inputs() : outputs;
    return tables.stream().map(table -> new Levels.Placed(task.target(), table)).toList();
  }

  /// Deletes the written files. Repeated calls do nothing.
  void abandon() {
    if (over) {
      return;
    }
    over = true;
    outputs.forEach(Table::close);
    if (output != null) {
      output.abandon();
    }
  }

  /// Runs a step. Empty as long as workers should run further steps. Damage in an input is part of
  /// the result; the inputs stay as they are. If the disk is full it throws, no file is left, and
  /// the compaction is over.
  Optional<Step> next() {
    if (over) {
      return Optional.of(Step.UNFINISHED);
    }
    try {
      boolean finished = step();
      var reached = finished ? Step.FINISHED : Step.UNFINISHED;
      return finished || yields || store.isClosed() ? Optional.of(reached) : Optional.empty();
    } catch (CorruptionError damaged) {
      return Optional.of(new Step(false, damaged));
    } catch (FileException failed) {
      if (failed.kind() == FileException.Kind.NO_SPACE) {
        abandon();
      }
      throw failed;
    }
  }

  /// The result of the steps.
  record Step(boolean finished, @Nullable CorruptionError damage) {
    private static final Step FINISHED = new Step(true, null);
    private static final Step UNFINISHED = new Step(false, null);
  }
}
