package io.concordkv.storage.engine.bplustree;

import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.EngineMetrics;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.WriteWork;

/// Counts the bytes written to an engine and to its file.
final class TreeCounters {
  /// The size of all written batches.
  private long bytes;

  /// The number of batches that arrived while the engine was stalled.
  private long stalled;

  /// The size of all written pages.
  private long written;

  void add(WriteBatch batch, boolean whileStalled) {
    bytes += batch.bytes();
    stalled += whileStalled ? 1 : 0;
  }

  /// Adds the pages of a finished checkpoint.
  void wrote(long bytesOfPages) {
    written += bytesOfPages;
  }

  EngineMetrics metrics(Engine engine, TreeFile file, long debtBytes) {
    var work = new WriteWork(bytes, written, 0, WriteWork.UNKNOWN.delays());
    return EngineMetrics.of(engine).with(file.hits(), file.misses(), debtBytes, stalled, work);
  }
}
