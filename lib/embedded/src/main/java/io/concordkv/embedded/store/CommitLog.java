package io.concordkv.embedded.store;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.embedded.log.CommitClock;
import io.concordkv.embedded.log.CommitRecord;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.wal.Wal;
import io.concordkv.storage.wal.WalRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// Gathers commits into log records and appends them to the log.
///
/// With a sync interval, no caller waits for a single commit. Commits then gather in a record,
/// which a worker compresses as a whole.
///
/// Owned by the store's loop.
final class CommitLog {
  /// The size at which a record is closed. The last commit can exceed it.
  static final int MAX_RECORD_BYTES = 1 << 20;

  /// The limit of bytes that wait for compression.
  private static final int MAX_PENDING_BYTES = 32 << 20;

  private final Env env;
  private final Wal wal;
  private final CommitClock clock;
  private final LogRetention retention;
  private final int recordBytes;

  /// Records that accept no more commits. A worker compresses the first.
  private final ArrayDeque<SealedRecord> sealed = new ArrayDeque<>();

  /// The size of the sealed records.
  private long pendingBytes;

  /// The record that takes the next commits.
  private CommitRecord current = new CommitRecord(0);

  /// @param syncs run when the record is on disk
  private record SealedRecord(CommitRecord record, List<Runnable> syncs) {}

  /// @param recordBytes the size at which a record is closed, at most [#MAX_RECORD_BYTES]
  CommitLog(Env env, Wal wal, CommitClock clock, LogRetention retention, long recordBytes) {
    this.env = env;
    this.wal = wal;
    this.clock = clock;
    this.retention = retention;
    this.recordBytes = (int) Math.min(recordBytes, MAX_RECORD_BYTES);
  }

  /// Adds a commit. Its mark is its number.
  void add(WriteBatch batch) {
    int before = current.bytes();
    clock.stamp(batch, current);
    retention.adding(current.bytes() - before);
  }

  /// Whether the current group of commits has to end.
  boolean isFull() {
    return current.bytes() >= MAX_RECORD_BYTES;
  }

  /// Appends the current record if it is full. On a full disk it appends every record at once: a
  /// deletion is accepted only if it fits in the log after everything before it.
  ///
  /// @param maxBytes a further limit of the record's size
  void appendIfFull(long maxBytes) {
    if (retention.isFull() && sealed.isEmpty()) {
      append();
    } else if (current.bytes() >= Math.min(recordBytes, maxBytes)) {
      sealCurrent();
    }
  }

  /// Whether commits have to wait for the compression.
  boolean isOverloaded() {
    return pendingBytes >= env.limit("embedded/pending-bytes", MAX_PENDING_BYTES, 20000);
  }

  /// The size of the closed records that are not on disk yet.
  long unsyncedBytes() {
    return pendingBytes + wal.end() - wal.durable();
  }

  /// Hands every commit added so far to the operating system. False if that needs a [#sync].
  boolean tryWrite() {
    append();
    return wal.tryWrite();
  }

  /// Runs `then` when every commit added so far is on disk.
  void sync(Runnable then) {
    if (!sealed.isEmpty()) {
      if (!current.isEmpty()) {
        sealCurrent();
      }
      sealed.getLast().syncs().add(then);
      return;
    }
    append();
    wal.sync(wal.end(), then);
  }

  private void append() {
    if (!current.isEmpty()) {
      var record = current;
      current = new CommitRecord(record.bytes());
      append(record, record.finish());
    }
  }

  private void sealCurrent() {
    sealed.add(new SealedRecord(current, new ArrayList<>()));
    pendingBytes += current.bytes();
    current = new CommitRecord(current.bytes());
    if (sealed.size() == 1) {
      compressFirst();
    }
  }

  private void compressFirst() {
    var first = sealed.element();
    env.workers()
        .run(Lane.LOG, first.record()::finish, env.loop(), packed -> compressed(first, packed));
  }

  private void compressed(SealedRecord first, WalRecord packed) {
    sealed.remove();
    pendingBytes -= first.record().bytes();
    append(first.record(), packed);
    if (!sealed.isEmpty()) {
      compressFirst();
    }
    first.syncs().forEach(then -> wal.sync(wal.end(), then));
  }

  private void append(CommitRecord record, WalRecord finished) {
    retention.appended(record.lastCommit(), wal.append(finished), record.bytes());
  }
}
