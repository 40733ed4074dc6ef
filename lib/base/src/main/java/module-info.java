/// Bytes, errors, encryption at rest, and the interfaces to clock, files and threads.
@SuppressWarnings("module") // The targets of the qualified exports are built later.
module io.concordkv.base {
  requires static transitive org.jspecify;

  exports io.concordkv.base;
  exports io.concordkv.base.crypt;
  exports io.concordkv.base.env;
  exports io.concordkv.base.budget to
      io.concordkv.embedded,
      io.concordkv.storage;
  exports io.concordkv.base.codec to
      io.concordkv.embedded,
      io.concordkv.storage;
  exports io.concordkv.base.cipher to
      io.concordkv.embedded;
  exports io.concordkv.base.metrics to
      io.concordkv.embedded;
  exports io.concordkv.base.real to
      io.concordkv.embedded;
  exports io.concordkv.base.retry to
      io.concordkv.embedded;
  exports io.concordkv.base.wrapper to
      io.concordkv.embedded;
}
