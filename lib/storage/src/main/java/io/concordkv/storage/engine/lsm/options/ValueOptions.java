package io.concordkv.storage.engine.lsm.options;

import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import io.concordkv.storage.engine.lsm.block.Compression;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import java.util.List;
import java.util.Locale;

/// Key-value separation: large values are stored in files of their own, so compactions need not
/// move them (Lu et al., WiscKey, FAST 2016).
///
/// The default limit is 4 KiB, one page. Reading such a value costs one extra read, no more than
/// its block would, and saves moving it. Much smaller values would slow down scans.
///
/// @param separateFrom the size from which values are separated, or 0 to separate none
/// @param fileBytes the size at which a new value file starts
/// @param livePercent compactions move the live values of a file whose used share is lower
/// @param compression for separated values
public record ValueOptions(
    long separateFrom, long fileBytes, int livePercent, Compression compression) {
  /// The metadata of a value file takes at most this many bytes plus the same fraction of the file.
  private static final int BOOKKEEPING = 64;

  private static final Setting SEPARATE =
      Setting.bytes(
          "separate-values-from",
          0,
          1 << 30,
          4 << 10,
          "the minimum size of a value that is stored in a value file; 0: no value files");
  private static final Setting FILE =
      Setting.bytes(
          "value-file-bytes",
          256,
          4L << 30,
          64 << 20,
          "a new value file is begun when one has reached this size");
  private static final Setting LIVE =
      Setting.number(
          "value-live-percent",
          0,
          90,
          50,
          "compactions rewrite a value file with less live data than this; 0: never");
  private static final List<Compression> COMPRESSIONS = List.of(Compression.values());
  private static final Setting COMPRESSION =
      Setting.choices(
          "value-compression",
          COMPRESSIONS.stream().map(each -> each.name().toLowerCase(Locale.ROOT)).toList(),
          1,
          List.of("lz4"),
          "the compression of each value in value files");

  static final List<Setting> SETTINGS = List.of(SEPARATE, FILE, LIVE, COMPRESSION);

  static ValueOptions of(Settings settings) {
    return new ValueOptions(
        settings.of(SEPARATE),
        settings.of(FILE),
        settings.intOf(LIVE),
        COMPRESSIONS.get(settings.intOf(COMPRESSION)));
  }

  /// Whether the used share is so low that compactions move the live values.
  public boolean isWasteful(ValueFileUsage use) {
    return use.bytes() < use.fileBytes() / 100.0 * livePercent;
  }

  /// Whether the file has unused bytes beyond its metadata.
  public boolean hasGarbage(ValueFileUsage use) {
    return use.bytes() < use.fileBytes() - use.fileBytes() / BOOKKEEPING - BOOKKEEPING;
  }

  public boolean separates(long valueBytes) {
    return separateFrom > 0 && valueBytes >= separateFrom;
  }
}
