package io.concordkv.storage.engine.lsm.level;

import io.concordkv.storage.engine.lsm.block.BlockCache;
import io.concordkv.storage.engine.lsm.options.CacheOptions;
import io.concordkv.storage.engine.lsm.table.TableFileCache;

/// The cached blocks, open files and slots for background work of an engine. The engines of a node
/// share them, so that their number does not multiply the limits.
public record TableCaches(
    BlockCache blocks, TableFileCache files, WriterSlots flushes, WriterSlots compactions) {
  /// Caches whose slots are not shared with other engines.
  public static TableCaches withOwnSlots(BlockCache blocks, TableFileCache files) {
    return new TableCaches(blocks, files, new WriterSlots(), new WriterSlots());
  }

  public static TableCaches of(CacheOptions options) {
    return TableCaches.withOwnSlots(
        new BlockCache(options.blockBytes()), new TableFileCache(options.openTables()));
  }

  /// The same caches for another engine.
  public TableCaches share() {
    return new TableCaches(blocks.view(), files, flushes, compactions);
  }
}
