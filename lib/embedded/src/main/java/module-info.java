/// A transactional key-value store inside one Java process.
@SuppressWarnings("requires-automatic")
module io.concordkv.embedded {
  requires transitive io.concordkv.storage;
  requires org.lz4.java;

  exports io.concordkv.embedded;
  exports io.concordkv.embedded.map;
}
