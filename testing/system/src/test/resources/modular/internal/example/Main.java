package example;

/// Uses an internal class of each module, so it must not compile.
final class Main {
  io.concordkv.base.codec.ByteReader base;
  io.concordkv.client.internal.InternalCalls client;
  io.concordkv.embedded.store.Store embedded;
  io.concordkv.plugin.threads.PluginThreads plugin;
  io.concordkv.storage.wal.Wal storage;
  io.concordkv.tls.context.TlsContext tls;
}
