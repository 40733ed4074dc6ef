package io.concordkv.index.service;

import io.concordkv.base.budget.FileUse;
import io.concordkv.base.env.Env;
import io.concordkv.index.IndexFiles;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.Reply;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;

/// The threads, files and memory that all indexes of a member share.
final class IndexResources {
  /// Indexes stop this far before the store refuses writes.
  private static final long DISK_MARGIN_BYTES = 64 << 20;

  final IndexThreads threads = new IndexThreads();
  final IndexFiles files;
  final IndexMemory memory;
  final LongAdder failures = new LongAdder();

  /// Limits the pages of pairs in memory while indexes are built.
  final Semaphore pages = new Semaphore(IndexThreads.COUNT, true);

  private final LocalShards shards;

  private volatile long diskReserveBytes;

  IndexResources(Env env, LocalShards shards) {
    this.shards = shards;
    memory = new IndexMemory(env.memory());

    files =
        new IndexFiles(
            env.files(), env.fileBudget().limit(FileUse.STORE) / 8, this::diskReserveBytes);
  }

  /// The last known value; it asks for a newer one.
  private long diskReserveBytes() {
    shards
        .loop()
        .inspect(shards::diskReserveBytes, Reply.from(bytes -> diskReserveBytes = bytes, _ -> {}));
    return diskReserveBytes + DISK_MARGIN_BYTES;
  }

  void merge(Runnable merge) {
    threads
        .merges()
        .execute(() -> {
          try (var held = memory.open(0)) {
            held.add(memory.bufferBytes());
            merge.run();
          }
        });
  }
}
