package io.concordkv.member.config;

import io.concordkv.base.text.Periods;
import io.concordkv.edge.wire.SettingValue;
import io.concordkv.edge.wire.SettingValue.Origin;
import io.concordkv.member.text.GoIntegers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// All settings with their origins. For each setting, a flag takes precedence over a variable, a
/// variable over the file, and the file over the default. With `fileAlone`, a file replaces all
/// flags and variables, as in etcd.
public final class ServerSettings {
  private static final List<String> TRUE = List.of("true", "1", "t", "T", "TRUE", "True");
  private static final List<String> FALSE =
      List.of("false", "0", "f", "F", "FALSE", "False", "no", "off");

  /// The settings whose default is other data, or plaintext. An unset variable in a script or a
  /// template must not select it.
  private static final List<ServerSetting> NEVER_EMPTY =
      List.of(
          ServerSetting.CONFIG_FILE,
          ServerSetting.DATA_DIR,
          ServerSetting.ENCRYPTION_KEY_FILE,
          ServerSetting.ENCRYPTION_KEY_COMMAND);

  /// The text of a setting and its origin, for messages.
  public record Value(String text, String origin) {}

  private final Map<ServerSetting, Value> values;
  private final List<String> notes;
  private final List<String> warnings;

  /// Whether unset values are those of etcd, where they differ.
  private final boolean likeEtcd;

  private ServerSettings(
      Map<ServerSetting, Value> values,
      List<String> notes,
      List<String> warnings,
      boolean likeEtcd) {
    this.likeEtcd = likeEtcd;
    this.values = values;
    this.notes = notes;
    this.warnings = warnings;
  }

  /// @param prefixes prefixes of environment variables, in order of precedence
  /// @throws ConfigException with the name, the origin and the remedy
  public static ServerSettings of(
      List<String> arguments, Map<String, String> environment, List<String> prefixes) {
    return of(arguments, environment, prefixes, false);
  }

  /// @param fileAlone whether a file replaces flags and variables, and may have unknown keys
  public static ServerSettings of(
      List<String> arguments,
      Map<String, String> environment,
      List<String> prefixes,
      boolean fileAlone) {
    var given = new LinkedHashMap<String, Value>();
    var variables = SettingVariables.read(environment, prefixes);
    variables.values().forEach((key, value) -> given.put(full(key), value));
    GoFlags.parse(arguments)
        .forEach((key, text) -> given.put(full(key), new Value(text, "--" + key)));
    var warnings = new ArrayList<>(variables.warnings());
    for (var setting : fileAlone ? List.<ServerSetting>of() : NEVER_EMPTY) {
      var name = "CONCORD_" + setting.name();
      if ("".equals(environment.get(name)) && !given.containsKey(setting.key())) {
        refuseEmpty(new Value("", name));
      }
    }
    var path = given.remove(ServerSetting.CONFIG_FILE.key());
    if (path != null && !fileAlone) {
      refuseEmpty(path);
    }
    if (path == null || path.text().isEmpty()) {
      return sorted(given, warnings, fileAlone);
    }
    var file = path.text();
    var all = new LinkedHashMap<String, Value>();
    var read = ConfigFile.read(file, fileAlone);
    read.values().forEach((key, text) -> all.put(key, new Value(text, key + " in " + file)));
    for (var key : read.unknown()) {
      if (!fileAlone) {
        throw new ConfigException(
            "unknown key " + key + " in " + file + NameSuggestion.hint(key, ""));
      }
      warnings.add(
          "unknown key " + key + " in " + file + " is ignored" + NameSuggestion.hint(key, ""));
    }
    if (!fileAlone) {
      all.putAll(given);
    } else if (!given.isEmpty()) {
      var ignored = given.values().stream().map(Value::origin).collect(Collectors.joining(", "));
      warnings.add(
          "all settings come from the file " + file + ", so these are ignored: " + ignored);
    }
    all.put(ServerSetting.CONFIG_FILE.key(), path);
    return sorted(all, warnings, fileAlone);
  }

  private static String full(String key) {
    return key.equals("config") ? ServerSetting.CONFIG_FILE.key() : key;
  }

  private static ServerSettings sorted(
      Map<String, Value> given, List<String> warnings, boolean likeEtcd) {
    var values = new LinkedHashMap<ServerSetting, Value>();
    var notes = new ArrayList<String>();
    given.forEach((key, value) -> {
      if (UnsupportedFlags.isObsolete(key, value)) {
        warnings.add(value.origin() + " is ignored: " + UnsupportedFlags.NO_V2);
      } else if (UnsupportedFlags.known(key)) {
        var note = UnsupportedFlags.accept(key, value);
        if (!note.isEmpty()) {
          notes.add(note);
        }
      } else {
        ServerSetting.of(key).ifPresent(setting -> values.put(setting, value));
      }
    });
    if (!likeEtcd) {
      NEVER_EMPTY.stream()
          .filter(values::containsKey)
          .map(values::get)
          .forEach(ServerSettings::refuseEmpty);
    }
    return new ServerSettings(values, notes, warnings, likeEtcd);
  }

  private static void refuseEmpty(Value value) {
    if (value.text().isEmpty()) {
      throw new ConfigException(
          value.origin()
              + " is empty, perhaps from an unset variable. Give it a value, or remove it");
    }
  }

  /// Notes about accepted settings without effect, one line each.
  public List<String> notes() {
    return notes;
  }

  /// Warnings about probable mistakes, one line each.
  public List<String> warnings() {
    return warnings;
  }

  /// All settings with their values and origins, without secrets.
  public List<SettingValue> describe() {
    return Stream.of(ServerSetting.values()).map(this::describe).toList();
  }

  private SettingValue describe(ServerSetting setting) {
    if (!given(setting)) {
      return new SettingValue(setting.key(), setting.otherwise(), Origin.DEFAULT, "");
    }
    var text = setting.isSecret() ? SettingValue.HIDDEN : text(setting);
    var origin = origin(setting);
    if (origin.contains(" in ")) {
      return new SettingValue(setting.key(), text, Origin.FILE, text(ServerSetting.CONFIG_FILE));
    }
    return new SettingValue(
        setting.key(), text, origin.startsWith("-") ? Origin.FLAG : Origin.VARIABLE, origin);
  }

  public void warn(String warning) {
    warnings.add(warning);
  }

  /// Whether `text` leaves a switch or path unset.
  public static boolean isOff(String text) {
    return text.isBlank() || FALSE.contains(text.strip());
  }

  public boolean likeEtcd() {
    return likeEtcd;
  }

  public boolean given(ServerSetting setting) {
    var value = values.get(setting);
    return value != null && !value.text().isEmpty();
  }

  public String text(ServerSetting setting) {
    var value = values.get(setting);
    return value == null || value.text().isEmpty() ? setting.otherwise() : value.text();
  }

  /// Whether a setting came from the configuration file.
  public boolean fromFile(ServerSetting setting) {
    return origin(setting).startsWith(setting.key() + " in ");
  }

  /// The origin of a setting, for messages.
  public String origin(ServerSetting setting) {
    var value = values.get(setting);
    return value == null ? "--" + setting.key() : value.origin();
  }

  public long number(ServerSetting setting, long least, long most) {
    var text = text(setting);
    try {
      var number = GoIntegers.parse(text);
      if (number >= least && number <= most) {
        return number;
      }
    } catch (NumberFormatException e) {
      // reported below as a number out of range
    }
    throw new ConfigException(
        origin(setting) + ": \"" + text + "\" is not a number from " + least + " to " + most);
  }

  /// Users of etcd lift a limit with a very large number. It counts as `most`.
  public int limit(ServerSetting setting, int least, int most) {
    return (int) Math.min(number(setting, least, Long.MAX_VALUE), most);
  }

  /// Returns a duration that is not negative.
  public Duration duration(ServerSetting setting) {
    var text = text(setting);
    try {
      return Periods.parseTimer(text);
    } catch (NumberFormatException e) {
      throw new ConfigException(
          origin(setting) + ": \"" + text + "\" is not a time with a unit, as 300ms, 5m or 1h30m");
    }
  }

  public boolean flag(ServerSetting setting) {
    return isOn(origin(setting), text(setting));
  }

  /// Parses the value of a switch.
  ///
  /// @throws ConfigException if it is neither true nor false
  public static boolean isOn(String origin, String value) {
    var text = value.strip();
    if (!TRUE.contains(text) && !FALSE.contains(text)) {
      throw new ConfigException(origin + ": \"" + text + "\" is neither true nor false");
    }
    return TRUE.contains(text);
  }

  public List<String> list(ServerSetting setting) {
    return List.of(text(setting).split(",")).stream()
        .map(String::strip)
        .filter(part -> !part.isEmpty())
        .toList();
  }
}
