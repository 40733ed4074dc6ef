package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import java.time.Duration;

/// When a write is acknowledged, and so which failures it survives from then on.
///
/// In every mode, a crash leaves a prefix of the sequence of writes: never a write without the
/// earlier ones, and never a part of a batch. A write without a reply may survive or not.
/// [ConcordDb#flush()] and [ConcordDb#close()] wait until every acknowledged write is on disk. A
/// program can exit without [ConcordDb#close()], since the threads of a store do not keep the
/// process alive.
///
/// "On disk" means that the sync of the platform (fdatasync) has succeeded. A disk that reports
/// this too early can lose the data. A failed sync stops the store and is never repeated, since it
/// is unknown which data it lost.
public sealed interface Durability {
  /// Each write has a sync of its own, and is acknowledged and visible after it. An acknowledged
  /// write survives the end of the process and a power failure.
  record EveryWrite() implements Durability {}

  /// Group commit: a write is acknowledged after a sync, which it shares with the writes that
  /// arrived during the previous one. The guarantee is that of [EveryWrite]. The speed is the same
  /// with one thread, and a multiple of it with many.
  record Grouped() implements Durability {}

  /// A write is acknowledged and visible when it is in the memory of the engine. The log is written
  /// and synced `every` after the first unsynced write, or as soon as it has 4 MiB of unsynced
  /// writes. Until then the writes exist only in the process: its end and a power failure both lose
  /// the acknowledged writes of the last `every`, plus the duration of the previous sync. The
  /// engine may already have made some of them durable. A process that exits normally, or by a
  /// signal such as SIGTERM, writes the log first.
  record Interval(Duration every) implements Durability {
    /// Requires a non-null interval. [Options] checks its range.
    public Interval {
      requireNonNull(every, "every");
    }
  }

  /// A write is acknowledged and visible when the operating system has it in the log's file. It
  /// survives the end of the process, also by `kill -9`. The log is synced as with [Interval], so a
  /// power failure or a crash of the operating system loses the same writes.
  record Written(Duration syncEvery) implements Durability {
    /// Requires a non-null interval. [Options] checks its range.
    public Written {
      requireNonNull(syncEvery, "syncEvery");
    }
  }

  Durability EVERY_WRITE = new EveryWrite();
  Durability GROUPED = new Grouped();

  /// Returns the [Interval] mode, in which a crash can lose acknowledged writes. [Options] accepts
  /// 1 ms to 1 hour.
  static Durability interval(Duration every) {
    return new Interval(every);
  }

  /// Returns the [Written] mode, in which only a crash of the machine can lose acknowledged writes.
  /// [Options] accepts 1 ms to 1 hour.
  static Durability written(Duration syncEvery) {
    return new Written(syncEvery);
  }
}
