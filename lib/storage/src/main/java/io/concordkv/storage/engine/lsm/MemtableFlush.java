package io.concordkv.storage.engine.lsm;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileException;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.level.LiveTables;
import io.concordkv.storage.engine.lsm.level.TableStore;
import io.concordkv.storage.engine.lsm.level.ValueOutput;
import io.concordkv.storage.engine.lsm.table.FileCopies;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.TableWriter;
import io.concordkv.storage.engine.memtable.Memtable;
import io.concordkv.storage.engine.memtable.MemtableLayout;
import io.concordkv.storage.engine.run.SortedRun;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Writes a memtable to a table of level 0, in steps. A worker runs a step, or the loop if it
/// cannot wait. The lock admits one of them.
final class MemtableFlush {
  private static final Memtable RELEASED = new Memtable(MemtableLayout.DEFAULT, 0, 0, 1);

  /// The frozen memtable. An empty one replaces it after the flush, to free its memory.
  Memtable memtable;

  /// Whether the loop knows that the table is durable, and whether it has handled this.
  boolean written;

  /// Whether the written tables are installed or deleted.
  boolean settled;

  /// The progress from 0 to 1. The last step counts once the loop has handled it.
  private volatile double progress;

  /// Whether the loop has asked the worker to return after its step.
  private volatile boolean unwanted;

  /// The number of keys written so far.
  private long walked;

  private final ReentrantLock lock = new ReentrantLock();
  private final TableStore store;
  private final LongSupplier ids;

  /// The position in the memtable.
  private SortedRun run;

  /// The destination of separated values.
  private ValueOutput values;

  /// The writer of the table, or null before the first step and after the release.
  private @Nullable TableWriter writer;

  /// Whether the table is complete.
  private boolean finished;

  /// Whether the flush is abandoned.
  private volatile boolean over;

  /// The written table. The list is empty until the flush is finished.
  private List<Table> tables = List.of();

  MemtableFlush(TableStore store, Memtable memtable) {
    this.store = store;
    this.ids = store.ids().of(0);
    this.memtable = memtable;
    this.run = memtable.run(Long.MAX_VALUE, memtable.ranges());
    this.values = new ValueOutput(store, ids, List.of(), FileCopies.NONE);
  }

  /// Runs a step. Empty as long as workers should run further steps.
  Optional<MemtableFlush> next() {
    boolean ended = step() || over || unwanted || store.isClosed();
    return ended ? Optional.of(this) : Optional.empty();
  }

  /// Writes about 1 MiB. Returns true when the table, if there is one, is durable. If the disk is
  /// full it throws, and no file is left.
  boolean step() {
    lock.lock();
    try {
      return write();
    } catch (FileException failed) {
      if (failed.kind() == FileException.Kind.NO_SPACE) {
        abandon();
      }
      throw failed;
    } finally {
      lock.unlock();
    }
  }

  /// Runs all steps.
  void runToEnd() {
    while (!step()) {
      // Each call does one step.
    }
  }

  private boolean write() {
    if (finished || over || store.isClosed()) {
      return finished;
    }
    if (writer == null) {
      if (memtable.isEmpty()) {
        finished = true;
        return true;
      }
      writer = store.create(0, ids);
      run.toCeiling(Bytes.EMPTY);
    }
    long end = writer.bytes() + values.bytes() + store.stepBytes();
    while (run.valid() && writer.bytes() + values.bytes() < end) {
      values.add(writer, run.key(), run.value());
      run.next();
      walked++;
    }
    if (run.valid()) {
      progress = Math.min(1, (double) walked / Math.max(1, memtable.keys()));
    } else {
      var table = values.finish(writer, memtable.mark(), memtable.ranges().united());
      tables = store.publish(List.of(table));
      finished = true;
    }
    return finished;
  }

  /// Whether the flush was aborted, on request or by a full disk.
  boolean isOver() {
    return over;
  }

  double progress() {
    return progress;
  }

  /// The new table; empty if the memtable had nothing but a mark.
  List<Table> tables() {
    return tables;
  }

  /// The bytes written to files.
  long bytes() {
    return Levels.bytes(tables) + values.bytes();
  }

  /// Frees the memtable and the buffers after the commit. If the loop runs flushes itself, as in a
  /// long replay, its queued tasks refer to all of them until the end.
  void release() {
    lock.lock();
    try {
      memtable = RELEASED;
      run = memtable.walk(0);
      values = new ValueOutput(store, ids, List.of(), FileCopies.NONE);
      writer = null;
    } finally {
      lock.unlock();
    }
  }

  /// Aborts the flush. During a step the files are deleted after it.
  void abort(LiveTables live) {
    unwanted = true;
    if (written && !settled) {
      settled = true;
      live.discard(this::abandon);
    }
  }

  /// Deletes the written files. Repeated calls do nothing.
  void abandon() {
    lock.lock();
    try {
      if (over) {
        return;
      }
      over = true;
      for (var table : tables) {
        table.close();
        store.delete(table.info());
      }
      if (!finished && writer != null) {
        writer.abandon();
      }
      values.abandon();
    } finally {
      lock.unlock();
    }
  }
}
