module example {
  requires io.concordkv.client;
  requires io.concordkv.embedded;
  requires io.concordkv.plugin;
}
