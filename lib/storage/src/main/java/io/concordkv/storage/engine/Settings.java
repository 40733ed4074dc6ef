package io.concordkv.storage.engine;

import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The settings of an engine, given or by default, all within their ranges.
public final class Settings {
  private final String engine;
  private final SortedMap<String, List<Long>> values = new TreeMap<>();

  private Settings(String engine) {
    this.engine = engine;
  }

  /// Parses `given` by the definitions `known`. An unknown name or a value out of range is a
  /// [ConcordException] with [ErrorCode#BAD_SETTING] that lists the allowed ones.
  public static Settings parse(String engine, List<Setting> known, Map<String, String> given) {
    var settings = new Settings(engine);
    var texts = new TreeMap<>(given);
    for (var setting : known) {
      var text = texts.remove(setting.name());
      settings.values.put(
          setting.name(), text == null ? setting.defaults() : setting.parse(engine, text));
    }
    if (!texts.isEmpty()) {
      var names = known.stream().map(Setting::name).collect(Collectors.joining(", "));
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "engine "
              + engine
              + " has no setting '"
              + texts.firstKey()
              + "': it has "
              + (names.isEmpty() ? "none" : names));
    }
    return settings;
  }

  /// The name of the engine.
  public String engine() {
    return engine;
  }

  /// The value of a setting: a number, a number of bytes, or the index of a choice.
  public long of(Setting setting) {
    return allOf(setting).getFirst();
  }

  /// All values of a setting that accepts several.
  public List<Long> allOf(Setting setting) {
    var all = values.get(setting.name());
    Check.that(all != null, "the engine does not define this setting");
    return all == null ? setting.defaults() : all;
  }

  /// The value of a setting with a range that fits an int.
  public int intOf(Setting setting) {
    return Math.toIntExact(of(setting));
  }

  /// The value of a setting that [Setting#flag] has defined.
  public boolean flag(Setting setting) {
    return of(setting) != 0;
  }
}
