package io.concordkv.embedded.files;

/// Names of the directories of a store. The format is docs/formats/embedded.md.
public final class StoreLayout {
  /// The directory of the engine; later engines of the store add a number.
  public static final String ENGINE = "engine";

  /// The directory of the write-ahead log.
  public static final String LOG = "log";

  private StoreLayout() {}
}
