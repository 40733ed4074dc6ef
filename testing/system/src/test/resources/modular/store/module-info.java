module example {
  requires io.concordkv.embedded;
  requires io.concordkv.plugin;
}
