package io.concordkv.cli.envfile;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.YamlFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/// Settings of the command line from the files of the checkout or the installation: `config.env`,
/// then `conf/config.yaml`. Flags and the variables `CONCORD_…` and `ETCDCTL_…` take precedence.
///
/// @param home the directory with the files, or empty if there is none
public record ClientDefaults(Optional<Path> home) {
  private static final String KEY = "endpoints";

  /// Uses the directory above that of the launcher.
  public static ClientDefaults ofProgram() {
    return new ClientDefaults(LocalSettings.home());
  }

  private LocalSettings settings(Map<String, String> environment) {
    return LocalSettings.of(
        Map.of(),
        environment,
        home.map(home -> home.resolve(LocalSettings.FILE)).filter(Files::exists));
  }

  /// Returns client addresses, separated by commas, if a file or `CLIENT_SERVERS` names them.
  public Optional<String> endpoints(Map<String, String> environment) {
    return settings(environment)
        .text(LocalSetting.CLIENT_SERVERS)
        .map(text -> text.replaceAll("[\\s,;]+", ","))
        .or(() ->
            home.map(home -> home.resolve("conf").resolve("config.yaml"))
                .filter(Files::exists)
                .flatMap(ClientDefaults::listed));
  }

  private static Optional<String> listed(Path file) {
    var keys = YamlFile.read(file.toString());
    for (var key : keys.keySet()) {
      if (!key.equals(KEY)) {
        throw new ConfigException(file + " has the unknown key " + key + ": it has only " + KEY);
      }
    }
    var node = keys.get(KEY);
    if (node == null || YamlFile.isNull(node)) {
      return Optional.empty();
    }
    return Optional.of(
            switch (node) {
              case ScalarNode text -> text.getValue();
              case SequenceNode list ->
                  list.getValue().stream()
                      .map(each -> {
                        if (each instanceof ScalarNode text) {
                          return text.getValue();
                        }
                        throw notAddresses(file);
                      })
                      .collect(Collectors.joining(","));
              default -> throw notAddresses(file);
            })
        .filter(text -> !text.isBlank());
  }

  private static ConfigException notAddresses(Path file) {
    return new ConfigException(
        file + ": " + KEY + " must be a list of addresses, as - 127.0.0.1:2379");
  }

  /// Returns the history file of the shell, if its directory or name is set.
  ///
  /// @param usual the file without these settings
  public Optional<Path> history(Map<String, String> environment, Optional<Path> usual) {
    var settings = settings(environment);
    var directory =
        settings.path(LocalSetting.CLIENT_HISTORY_DIR).or(() -> usual.map(Path::getParent));
    var name = settings.text(LocalSetting.CLIENT_HISTORY_FILE);
    if (name.filter(text -> text.contains("/")).isPresent()) {
      return settings.path(LocalSetting.CLIENT_HISTORY_FILE);
    }
    return directory.map(place ->
        place.resolve(
            name.or(() -> usual.map(file -> file.getFileName().toString())).orElse("history")));
  }
}
