module example {
  requires io.concordkv.client;
}
