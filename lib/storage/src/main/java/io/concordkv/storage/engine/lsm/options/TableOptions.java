package io.concordkv.storage.engine.lsm.options;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import io.concordkv.storage.engine.lsm.block.Compression;
import io.concordkv.storage.engine.lsm.table.PrefixExtractor;
import io.concordkv.storage.engine.lsm.table.TableWriter;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// The format of new tables. Lists have a value for each level from 0 on; the last one also applies
/// to all deeper levels.
///
/// Upper levels are rewritten soon, so compression pays less there. But every lookup asks their
/// filters, so these should be precise. They cost little memory, since most keys are at the bottom
/// (Dayan, Athanassoulis, Idreos: Monkey, SIGMOD 2017).
///
/// @param bytes the size at which a compaction starts a new table
/// @param blockBytes the approximate size of a data block, the unit of reads and checksums
/// @param indexBlockBytes the approximate size of an index block
/// @param bloomBitsPerKey the size of the Bloom filters by level, or 0 for a level without filters
/// @param compression for data blocks
/// @param prefixes selects the prefixes for prefix filters, or is null if there are none
public record TableOptions(
    long bytes,
    int blockBytes,
    int indexBlockBytes,
    List<Integer> bloomBitsPerKey,
    List<Compression> compression,
    @Nullable PrefixExtractor prefixes) {
  /// The number of levels: enough for runs of several sizes below level 0, each in its own level.
  public static final int LEVELS = 13;

  private static final Setting BYTES =
      Setting.bytes(
          "table-bytes",
          256,
          4L << 30,
          32 << 20,
          "compaction starts a new table when one has reached this size");
  private static final Setting BLOCK =
      Setting.bytes(
          "block-bytes",
          1,
          1 << 20,
          8 << 10,
          "the approximate size of a block, the unit of reads and checksums");
  private static final Setting INDEX_BLOCK =
      Setting.bytes(
          "index-block-bytes",
          1,
          1 << 20,
          16 << 10,
          "a larger index of a table has blocks of about this size, and a top level");
  private static final Setting BLOOM =
      Setting.numbers(
          "bloom-bits-per-key",
          0,
          32,
          LEVELS,
          List.of(10L),
          "for each level, the last for all deeper ones; 0: no filters");
  private static final List<Compression> COMPRESSIONS = List.of(Compression.values());
  private static final Setting COMPRESSION =
      Setting.choices(
          "compression",
          COMPRESSIONS.stream().map(each -> each.name().toLowerCase(Locale.ROOT)).toList(),
          LEVELS,
          List.of("lz4"),
          "the compression of data blocks in each level; the last one applies to deeper levels");

  private static final Setting PREFIX_BYTES =
      Setting.number(
          "prefix-bytes",
          0,
          1024,
          0,
          "the length of the key prefixes in the filters for prefix scans; 0: no filters");
  private static final Setting PREFIX_DELIMITER =
      Setting.number(
          "prefix-delimiter",
          0,
          255,
          0,
          "the byte that ends a prefix in these filters: 47 for '/'; 0: none");

  static final List<Setting> SETTINGS =
      List.of(BYTES, BLOCK, INDEX_BLOCK, BLOOM, COMPRESSION, PREFIX_BYTES, PREFIX_DELIMITER);

  public TableOptions {
    bloomBitsPerKey = List.copyOf(bloomBitsPerKey);
    compression = List.copyOf(compression);
  }

  static TableOptions of(Settings settings) {
    return new TableOptions(
        settings.of(BYTES),
        settings.intOf(BLOCK),
        settings.intOf(INDEX_BLOCK),
        settings.allOf(BLOOM).stream().map(Math::toIntExact).toList(),
        settings.allOf(COMPRESSION).stream()
            .map(each -> COMPRESSIONS.get(each.intValue()))
            .toList(),
        prefixes(settings.intOf(PREFIX_BYTES), settings.intOf(PREFIX_DELIMITER)));
  }

  private static @Nullable PrefixExtractor prefixes(int bytes, int delimiter) {
    if (bytes > 0 && delimiter > 0) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "a prefix of lsm has prefix-bytes=%d or ends with prefix-delimiter=%d, not both: leave one"
                  .formatted(bytes, delimiter)
              + " of them out");
    }
    if (bytes > 0) {
      return new PrefixExtractor(false, bytes);
    }
    return delimiter > 0 ? new PrefixExtractor(true, delimiter) : null;
  }

  /// The settings for a table of `level`.
  public TableWriter.Settings at(int level) {
    return new TableWriter.Settings(
        blockBytes,
        indexBlockBytes,
        ofLevel(bloomBitsPerKey, level),
        ofLevel(compression, level),
        prefixes);
  }

  /// Whether the next level uses another compression than `level`.
  public boolean repacksBelow(int level) {
    return ofLevel(compression, level) != ofLevel(compression, level + 1);
  }

  private static <T> T ofLevel(List<T> values, int level) {
    return values.get(Math.min(level, values.size() - 1));
  }
}
