package io.concordkv.storage.engine.lsm.options;

import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import java.util.List;

/// The memory for tables.
///
/// @param blockBytes the size of the block cache
/// @param openTables the number of table and value files that stay open
public record CacheOptions(long blockBytes, int openTables) {
  private static final Setting BLOCKS =
      Setting.bytes("block-cache-bytes", 0, 1L << 40, 64 << 20, "the size of the block cache");

  private static final Setting OPEN_TABLES =
      Setting.number(
          "max-open-tables",
          1,
          1 << 20,
          512,
          "the approximate number of open table and value files");

  static final List<Setting> SETTINGS = List.of(BLOCKS, OPEN_TABLES);

  static CacheOptions of(Settings settings) {
    return new CacheOptions(settings.of(BLOCKS), settings.intOf(OPEN_TABLES));
  }
}
