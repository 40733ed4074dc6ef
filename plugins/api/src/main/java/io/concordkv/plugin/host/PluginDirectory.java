package io.concordkv.plugin.host;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/// Finds plugins by the names of their folders. A folder is opened at its first use, and stays
/// open. Thread-safe.
public final class PluginDirectory {
  /// The system property with the directory of the shipped plugins. The launcher sets it.
  private static final String SHIPPED = "concord.plugins";

  private static final String NAME = "[A-Za-z0-9][A-Za-z0-9._-]{0,62}";

  private final List<Path> directories;
  private final Map<String, LoadedPlugin> opened = new ConcurrentHashMap<>();

  private PluginDirectory(List<Path> directories) {
    this.directories = directories;
  }

  /// Returns the plugins in `directory`, and the shipped ones with other names.
  ///
  /// @param directory the parent of the plugins' folders, or an empty string for only the shipped
  ///   plugins
  /// @throws IllegalArgumentException if there is no such directory
  public static PluginDirectory of(String directory) {
    var all = new ArrayList<Path>();
    if (!directory.isEmpty()) {
      if (!Files.isDirectory(Path.of(directory))) {
        throw new IllegalArgumentException(
            directory + " is not a directory: name the one that has a folder for each plugin");
      }
      all.add(Path.of(directory));
    }
    if (System.getProperty(SHIPPED) != null) {
      all.add(Path.of(System.getProperty(SHIPPED)));
    }
    return new PluginDirectory(all);
  }

  /// The sorted names of all folders. Jars outside of a folder are listed, too, so that [#open] can
  /// explain the mistake.
  public List<String> names() {
    var names = new TreeSet<String>();
    for (var directory : directories.stream().filter(Files::isDirectory).toList()) {
      try (var files = Files.list(directory)) {
        files
            .filter(file -> Files.isDirectory(file) || file.toString().endsWith(".jar"))
            .map(file -> file.getFileName().toString())
            .filter(name -> !name.startsWith("."))
            .forEach(names::add);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return List.copyOf(names);
  }

  /// Returns a plugin. After a failure, the next call reads the folder again.
  ///
  /// @throws PluginException if the plugin is missing or unusable
  public LoadedPlugin open(String name) {
    if (!name.matches(NAME)) {
      throw new PluginException(
          name, "a name has 1 to 63 letters, digits, dots, hyphens and underscores", null);
    }
    return opened.computeIfAbsent(name, this::load);
  }

  private LoadedPlugin load(String name) {
    for (var directory : directories) {
      if (Files.isDirectory(directory.resolve(name))) {
        return new LoadedPlugin(name, directory.resolve(name));
      }
    }
    throw new PluginException(
        name,
        "there is no such folder in %s: put the jars into a folder with the name of the plugin, below --plugin-dir"
            .formatted(directories),
        null);
  }
}
