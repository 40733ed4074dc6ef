package io.concordkv.storage.engine.lsm.options;

import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import java.util.List;

/// The compaction strategy and its limits.
///
/// @param tiered whether runs of similar size are merged, instead of adjacent levels
/// @param tierRuns for `tiered`: the number of similar runs to merge
/// @param level0Tables the number of tables that triggers a compaction of level 0
/// @param level1Bytes for `leveled`: the size limit of level 1. Each further level may hold
///   `levelFactor` times as much
/// @param tombstoneDensity the number of tombstones among [TableInfo#DENSITY_WINDOW] successive
///   entries that triggers a compaction of the table. 0 turns these compactions off
/// @param maxConcurrent the number of concurrent compactions, plus one of level 0
public record CompactionOptions(
    boolean tiered,
    int tierRuns,
    int level0Tables,
    long level1Bytes,
    int levelFactor,
    int tombstoneDensity,
    int maxConcurrent) {
  private static final Setting STRATEGY =
      Setting.choice(
          "compaction",
          List.of("leveled", "tiered"),
          "leveled: less space, faster reads; tiered: fewer bytes written");
  private static final Setting TIER_RUNS =
      Setting.number(
          "tier-runs", 2, 32, 4, "if tiered: the number of runs of similar size that are merged");
  private static final Setting LEVEL_0 =
      Setting.number(
          "level0-tables", 1, 64, 4, "the number of tables at which level 0 is compacted");
  private static final Setting LEVEL_1 =
      Setting.bytes(
          "level1-bytes", 1 << 10, 64L << 30, 128 << 20, "if leveled: the size limit of level 1");
  private static final Setting FACTOR =
      Setting.number(
          "level-factor",
          2,
          100,
          10,
          "if leveled: the ratio between the sizes of successive levels");
  private static final Setting TOMBSTONE_DENSITY =
      Setting.number(
          "tombstone-density",
          0,
          TableInfo.DENSITY_WINDOW,
          TableInfo.DENSITY_WINDOW / 2,
          "the number of tombstones among "
              + TableInfo.DENSITY_WINDOW
              + " successive entries at which a table is compacted early; 0: never");

  /// Two on any machine: there are two background threads. On a single core they alternate step by
  /// step, so level 0 does not wait for a long merge.
  private static final Setting AT_ONCE =
      Setting.number(
          "compactions", 1, 16, 2, "the number of concurrent compactions, plus one of level 0");

  static final List<Setting> SETTINGS =
      List.of(STRATEGY, TIER_RUNS, LEVEL_0, LEVEL_1, FACTOR, TOMBSTONE_DENSITY, AT_ONCE);

  /// Whether a table has enough dense tombstones to be compacted.
  public boolean areTombstonesDense(List<Table> tables) {
    return tombstoneDensity > 0
        && tables.stream().anyMatch(table -> table.info().tombstoneDensity() >= tombstoneDensity);
  }

  static CompactionOptions of(Settings settings) {
    return new CompactionOptions(
        settings.of(STRATEGY) == 1,
        settings.intOf(TIER_RUNS),
        settings.intOf(LEVEL_0),
        settings.of(LEVEL_1),
        settings.intOf(FACTOR),
        settings.intOf(TOMBSTONE_DENSITY),
        settings.intOf(AT_ONCE));
  }
}
