package io.concordkv.storage.engine.lsm.level;

import io.concordkv.storage.engine.lsm.block.BlockCache;
import io.concordkv.storage.engine.lsm.options.CacheOptions;
import io.concordkv.storage.engine.lsm.table.TableFileCache;

/// The cached blocks, open files and turns for background work of an engine. The engines of a node
/// share them, so that their number does not multiply the limits.
public record TableCaches(
    BlockCache blocks, TableFileCache files, WriterTurns flushes, WriterTurns compactions) {
  public static TableCaches of(CacheOptions options) {
    return new TableCaches(
        new BlockCache(options.blockBytes()),
        new TableFileCache(options.openTables()),
        new WriterTurns(),
        new WriterTurns());
  }

  /// The same caches for another engine.
  public TableCaches share() {
    return new TableCaches(blocks.view(), files, flushes, compactions);
  }
}
