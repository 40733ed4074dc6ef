/// The interfaces of plugins, and their loader.
module io.concordkv.plugin {
  requires transitive java.net.http;
  requires static transitive org.jspecify;

  exports io.concordkv.plugin;
  exports io.concordkv.plugin.host;
}
