package io.concordkv.embedded;

import io.concordkv.embedded.store.StoreConfig;

/// The configuration of a store from the options of a user, for tests in other packages.

public final class StoreConfigs {
  private StoreConfigs() {}

  public static StoreConfig of(Options options) {
    return options.storeConfig();
  }
}
