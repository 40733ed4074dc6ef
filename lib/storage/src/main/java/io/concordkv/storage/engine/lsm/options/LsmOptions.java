package io.concordkv.storage.engine.lsm.options;

import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The options of the engine, by concern. Each concern declares its own settings. Start from
/// [#DEFAULT], or set some by name with [#of(Map)].
public record LsmOptions(
    MemtableOptions memtables,
    TableOptions tables,
    ValueOptions values,
    CompactionOptions compaction,
    CacheOptions cache) {
  public static final String ENGINE = "lsm";

  public static final List<Setting> SETTINGS =
      Stream.of(
              MemtableOptions.SETTINGS,
              TableOptions.SETTINGS,
              ValueOptions.SETTINGS,
              CompactionOptions.SETTINGS,
              CacheOptions.SETTINGS)
          .flatMap(List::stream)
          .toList();

  public static final LsmOptions DEFAULT = of(new TreeMap<>());

  /// The defaults, changed by the `given` settings. An unknown name or a value out of range is a
  /// `ConcordException` with `BAD_SETTING`.
  public static LsmOptions of(Map<String, String> given) {
    return of(Settings.parse(ENGINE, SETTINGS, given));
  }

  public static LsmOptions of(Settings settings) {
    return new LsmOptions(
        MemtableOptions.of(settings),
        TableOptions.of(settings),
        ValueOptions.of(settings),
        CompactionOptions.of(settings),
        CacheOptions.of(settings));
  }
}
