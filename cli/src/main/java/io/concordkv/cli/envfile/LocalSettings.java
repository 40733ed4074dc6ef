package io.concordkv.cli.envfile;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.NameSuggestion;
import io.concordkv.member.config.ServerSettings;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/// The settings of a cluster on this machine and of its clients. A flag takes precedence over an
/// environment variable, and a variable over the file `config.env`.
public final class LocalSettings {
  /// Name of the file in the directory of the program.
  public static final String FILE = "config.env";

  private final Map<LocalSetting, ServerSettings.Value> values = new EnumMap<>(LocalSetting.class);
  private final Set<LocalSetting> ofFile = EnumSet.noneOf(LocalSetting.class);
  private final List<String> notes = new ArrayList<>();

  /// Directory to which relative paths of the file refer.
  private Path fileDirectory = Path.of("");

  /// Whether the file has a setting of servers, even if a flag or a variable replaces it.
  private boolean describesNodes;

  private LocalSettings() {}

  /// @param flags values by flag name, without dashes
  /// @param file the file with further settings, or empty if there is none
  /// @throws ConfigException with origin, cause and remedy
  public static LocalSettings of(
      Map<String, String> flags, Map<String, String> environment, Optional<Path> file) {
    var settings = new LocalSettings();
    file.ifPresent(settings::read);
    for (var setting : LocalSetting.values()) {
      var text = environment.getOrDefault(setting.name(), "").strip();
      if (!text.isEmpty()) {
        settings.put(setting, new ServerSettings.Value(text, setting.name()));
      }
    }
    flags.forEach((flag, text) -> {
      var setting =
          LocalSetting.ofFlag(flag)
              .orElseThrow(() ->
                  new ConfigException(
                      "unknown flag --" + flag + "; see concord cluster --help for all flags"));
      settings.put(setting, new ServerSettings.Value(text, "--" + flag));
    });
    return settings;
  }

  private void put(LocalSetting setting, ServerSettings.Value value) {
    values.put(setting, value);
    ofFile.remove(setting);
  }

  private void read(Path path) {
    fileDirectory = path.toAbsolutePath().resolveSibling("");
    EnvFile.read(path.toString())
        .values()
        .forEach((name, value) -> {
          var setting = LocalSetting.of(name);
          if (setting.isPresent()) {
            values.put(setting.get(), value);
            ofFile.add(setting.get());
            describesNodes |= name.startsWith("SERVER_");
          } else if (name.startsWith("SERVER_") || name.startsWith("CLIENT_")) {
            throw new ConfigException(value.origin() + " is unknown" + similar(name));
          } else {
            notes.add(value.origin() + " is not a setting of a local cluster and is ignored");
          }
        });
  }

  private static String similar(String name) {
    return Arrays.stream(LocalSetting.values())
        .min(Comparator.comparingInt(each -> NameSuggestion.distance(name, each.name())))
        .filter(each -> NameSuggestion.distance(name, each.name()) <= name.length() / 3)
        .map(each -> " (did you mean " + each + "?)")
        .orElse("; config.example.env lists all names");
  }

  /// Returns the file in the directory above that of the launcher, if there is one.
  public static Optional<Path> fileOfProgram() {
    return home().map(home -> home.resolve(FILE)).filter(Files::exists);
  }

  /// Returns the directory of the checkout or the installation, if a launcher started this program.
  static Optional<Path> home() {
    var launcher = System.getProperty("concord.launcher", "");
    return launcher.isEmpty()
        ? Optional.empty()
        : Optional.ofNullable(Path.of(launcher).toAbsolutePath().normalize().getParent())
            .map(Path::getParent);
  }

  /// Whether the file has a setting of servers.
  public boolean fileDescribesNodes() {
    return describesNodes;
  }

  /// Notes about values without effect, one line each.
  public List<String> notes() {
    return notes;
  }

  /// Whether a setting has a value. An empty one counts as unset.
  public boolean given(LocalSetting setting) {
    return text(setting).isPresent();
  }

  public Optional<String> text(LocalSetting setting) {
    return Optional.ofNullable(values.get(setting))
        .map(ServerSettings.Value::text)
        .filter(text -> !text.isEmpty());
  }

  /// Returns an empty result if the setting has no value.
  public OptionalLong number(LocalSetting setting, long least, long most) {
    var given = text(setting);
    if (given.isEmpty()) {
      return OptionalLong.empty();
    }
    // Decimal digits only: 010 and 1.000 have several meanings.
    var text = given.get();
    long number = text.matches("[1-9][0-9]{0,17}") ? Long.parseLong(text) : -1;
    if (number < least || number > most) {
      throw wrong(
          setting,
          most == Long.MAX_VALUE
              ? "is not a number from " + least + " on. It means: " + setting.meaning()
              : "is not a number from %d to %d. It means: %s"
                  .formatted(least, most, setting.meaning()));
    }
    return OptionalLong.of(number);
  }

  /// Returns a path. `~/` is the home directory; a relative path of the file refers to its
  /// directory, others to the working directory.
  public Optional<Path> path(LocalSetting setting) {
    var directory = ofFile.contains(setting) ? fileDirectory : Path.of("").toAbsolutePath();
    try {
      return text(setting)
          .map(text ->
              text.matches("~(/.*)?")
                  ? Path.of(System.getProperty("user.home", "") + text.substring(1))
                  : directory.resolve(text))
          .map(Path::normalize);
    } catch (InvalidPathException e) {
      throw wrong(setting, "is not a valid path: " + e.getReason());
    }
  }

  /// Returns the name of a file or directory without a path.
  public Optional<String> name(LocalSetting setting) {
    var name = text(setting);
    if (name.filter(text -> text.contains("/") || text.matches("~|[.]{1,2}")).isPresent()) {
      throw wrong(setting, "must be a name without a path, as wal");
    }
    return name;
  }

  /// Returns the error for an unusable value.
  ///
  /// @param why continues the sentence that starts with the value
  public ConfigException wrong(LocalSetting setting, String why) {
    var value = values.get(setting);
    return new ConfigException(
        value == null ? setting + " " + why : value.origin() + ": \"" + value.text() + "\" " + why);
  }
}
