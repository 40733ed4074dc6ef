package io.concordkv.server.index;

import io.concordkv.base.budget.FileUse;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.index.IndexFiles;
import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;

/// The threads, files and memory that all indexes of a member share.
final class IndexResources {
  /// Lucene sorts the points of a merge in a buffer of this size.
  private static final long MERGE_BYTES = 16 << 20;

  private static final long MAX_BUFFER_BYTES = 16 << 20;

  /// Indexes stop this far before the store refuses writes.
  private static final long DISK_MARGIN_BYTES = 64 << 20;

  final IndexThreads threads = new IndexThreads();
  final IndexFiles files;
  final LongAdder failures = new LongAdder();

  /// Limits the pages of pairs in memory while indexes are built.
  final Semaphore pages = new Semaphore(IndexThreads.COUNT, true);

  private final Node node;
  private final MemoryBudget memory;
  private volatile long diskReserveBytes;

  IndexResources(Node node) {
    this.node = node;
    memory = node.memory();

    files =
        new IndexFiles(
            node.files(), node.fileBudget().limit(FileUse.STORE) / 8, this::diskReserveBytes);
  }

  /// The last known value; it asks for a newer one.
  private long diskReserveBytes() {
    node.inspect(node::diskReserveBytes, Reply.from(bytes -> diskReserveBytes = bytes, _ -> {}));
    return diskReserveBytes + DISK_MARGIN_BYTES;
  }

  MemoryAccount account() {
    return memory.account(MemoryUse.INDEXES, "");
  }

  /// Adds memory up to the limit of all indexes, even while other uses have borrowed the rest.
  /// Otherwise a few heavy queries could close an index.
  synchronized boolean grow(MemoryReservation held, long bytes) {
    boolean fits =
        memory.usedBytes(MemoryUse.INDEXES) + bytes <= memory.limitBytes(MemoryUse.INDEXES);
    if (fits) {
      held.charge(bytes);
    }
    return fits;
  }

  long bufferBytes() {
    return Math.min(MAX_BUFFER_BYTES, memory.limitBytes(MemoryUse.INDEXES) / 4);
  }

  /// Whether indexes must write their buffers to files.
  boolean isTight() {
    return memory.freeBytes(MemoryUse.INDEXES) < bufferBytes();
  }

  void merge(Runnable merge) {
    threads
        .merges()
        .execute(() -> {
          try (var held = account().open()) {
            held.charge(Math.min(MERGE_BYTES, bufferBytes()));
            merge.run();
          }
        });
  }
}
