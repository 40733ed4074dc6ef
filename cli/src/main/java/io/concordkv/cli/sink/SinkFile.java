package io.concordkv.cli.sink;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.YamlFile;
import io.concordkv.plugin.PluginSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/// The YAML file that describes a sink.
///
/// @param keyspace the keyspace to deliver, or empty for that of the command line
/// @param skipsLarge whether to leave out a value that the receiver refuses for its size
record SinkFile(
    String name,
    String keyspace,
    String prefix,
    String plugin,
    boolean skipsLarge,
    PluginSettings settings) {
  private static final List<String> KEYS =
      List.of("name", "keyspace", "prefix", "plugin", "too-large", "settings");
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{([^}]*)}");

  /// A variable without braces, or a wildcard.
  private static final Pattern SHELL_SYNTAX = Pattern.compile("\\$[A-Za-z_]|\\*$");

  /// @param environment has the values for `${NAME}`
  /// @throws ConfigException if the file is wrong
  static SinkFile read(String path, Map<String, String> environment) {
    var texts = new HashMap<String, String>();
    var settings = new HashMap<String, String>();
    YamlFile.readWhole(path)
        .forEach((typed, node) -> {
          var key = typed.toLowerCase(Locale.ROOT);
          if (!KEYS.contains(key)) {
            throw new ConfigException(
                path + " has the unknown key " + typed + "; the keys are " + KEYS);
          } else if (!key.equals("settings")) {
            requireValue(key, node);
            texts.put(key, text(key, node, environment));
          } else if (node instanceof MappingNode map) {
            for (var entry : map.getValue()) {
              var name = text(key, entry.getKeyNode(), environment);
              // Brokers are often written as a list.
              var values =
                  entry.getValueNode() instanceof SequenceNode list
                      ? list.getValue()
                      : List.of(entry.getValueNode());
              settings.put(
                  name,
                  values.stream()
                      .map(each -> text(name, each, environment))
                      .collect(Collectors.joining(",")));
            }
          } else if (!YamlFile.isNull(node)) {
            throw new ConfigException(
                "settings in " + path + " needs indented lines of name: value");
          }
        });
    var name = texts.getOrDefault("name", "");
    var plugin = texts.getOrDefault("plugin", "");
    if (!name.matches("[A-Za-z0-9._-]{1,63}") || plugin.isEmpty()) {
      throw new ConfigException(
          path
              + " needs a plugin, and a name of 1 to 63 letters, digits, dots, hyphens and underscores");
    }
    var large = texts.getOrDefault("too-large", "stop").toLowerCase(Locale.ROOT);
    if (!List.of("stop", "skip").contains(large)) {
      throw new ConfigException("too-large in " + path + " must be stop or skip");
    }
    return new SinkFile(
        name,
        texts.getOrDefault("keyspace", ""),
        texts.getOrDefault("prefix", ""),
        plugin,
        large.equals("skip"),
        new PluginSettings(settings));
  }

  /// An absent prefix or keyspace selects more data or other data, so a mistake must not pass as
  /// one.
  private static void requireValue(String key, Node node) {
    if (YamlFile.isNull(node)
        || (key.equals("keyspace")
            && node instanceof ScalarNode name
            && name.getValue().isEmpty())) {
      throw new ConfigException(key + " has no value. Give it one, or remove its line");
    } else if (key.equals("prefix")
        && node instanceof ScalarNode scalar
        && scalar.isPlain()
        && SHELL_SYNTAX.matcher(scalar.getValue()).find()) {
      throw new ConfigException(
          "prefix has no wildcards, and a variable needs braces, as in ${NAME}. If the keys really start with "
              + scalar.getValue()
              + ", put it in quotes");
    }
  }

  private static String text(String key, Node node, Map<String, String> environment) {
    if (!(node instanceof ScalarNode scalar)) {
      throw new ConfigException(key + " needs a single value");
    }
    return VARIABLE
        .matcher(YamlFile.isNull(node) ? "" : scalar.getValue())
        .replaceAll(each -> {
          if (!each.group(1).matches("\\w+")) {
            throw new ConfigException(key + " supports only variables of the form ${NAME}");
          }
          var value = environment.getOrDefault(each.group(1), "");
          if (value.isEmpty()) {
            throw new ConfigException(
                key + " needs the environment variable " + each.group(1) + ", with a value");
          }
          return java.util.regex.Matcher.quoteReplacement(value);
        });
  }
}
