/// The storage engines, and the contract of custom ones.
@SuppressWarnings({"module", "requires-automatic"}) // The embedded store is built later.
module io.concordkv.storage {
  requires transitive io.concordkv.base;
  // For aircompressor, which has no module name: see `Compression`.
  requires jdk.unsupported;
  requires org.lz4.java;
  requires tools.jackson.core;

  exports io.concordkv.storage.engine;
  exports io.concordkv.storage.compression to
      io.concordkv.embedded;
  exports io.concordkv.storage.engine.budget to
      io.concordkv.embedded;
  exports io.concordkv.storage.engine.ingest to
      io.concordkv.embedded;
  exports io.concordkv.storage.engine.lsm to
      io.concordkv.embedded;
  exports io.concordkv.storage.engine.lsm.table to
      io.concordkv.embedded;
  exports io.concordkv.storage.wal to
      io.concordkv.embedded;

  uses io.concordkv.storage.engine.EngineProvider;

  provides io.concordkv.storage.engine.EngineProvider with
      io.concordkv.storage.engine.array.ArrayProvider,
      io.concordkv.storage.engine.bplustree.BPlusTreeProvider,
      io.concordkv.storage.engine.bplustree.memory.MemoryTreeProvider,
      io.concordkv.storage.engine.hash.HashProvider,
      io.concordkv.storage.engine.jsonfile.JsonProvider,
      io.concordkv.storage.engine.lsm.LsmProvider,
      io.concordkv.storage.engine.redblack.RedBlackProvider,
      io.concordkv.storage.engine.skiplist.SkipListProvider;
}
