package io.concordkv.member.config;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.api.lowlevel.Present;
import org.snakeyaml.engine.v2.api.lowlevel.Serialize;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/// The top level of a YAML file as a map from keys to nodes. Nodes keep the original text, so
/// `1.10` does not become `1.1`.
///
/// The YAML library of etcd accepts more than YAML 1.2, and so does this class: repeated keys, of
/// which the last one counts, and merged maps (`<<`).
public final class YamlFile {
  private static final int MAX_MERGES = 10;

  /// No setting is nested more deeply. An alias can make a map contain itself.
  private static final int MAX_CHECKED_DEPTH = 3;

  private final String path;

  private YamlFile(String path) {
    this.path = path;
  }

  /// @throws ConfigException if the file is missing or is no YAML map
  public static Map<String, Node> read(String path) {
    return parse(path, ConfigText.read(path));
  }

  /// Returns the top-level entries of a YAML text from `path`. Fails if it is no YAML map.
  public static Map<String, Node> parse(String path, String text) {
    var file = new YamlFile(path);
    return file.topLevel(file.compose(text, 1));
  }

  private Map<String, Node> topLevel(List<Node> documents) {
    if (documents.isEmpty() || isNull(documents.getFirst())) {
      return Map.of();
    }
    if (!(documents.getFirst() instanceof MappingNode map)) {
      throw refused("the configuration file " + path + " is not a list of key: value");
    }
    var values = new LinkedHashMap<String, Node>();
    collect(map, values, 0);
    return values;
  }

  /// Reads a YAML map, and refuses content that would have no effect: a further document, and a
  /// repeated key in any map.
  public static Map<String, Node> readWhole(String path) {
    var file = new YamlFile(path);
    var documents = file.compose(ConfigText.read(path), Integer.MAX_VALUE);
    if (documents.stream().skip(1).anyMatch(each -> !isNull(each))) {
      throw file.refused(path + " has a second document after ---. Move it to a file of its own");
    }
    documents.forEach(each -> file.refuseRepeatedKeys(each, MAX_CHECKED_DEPTH));
    return file.topLevel(documents);
  }

  private void refuseRepeatedKeys(Node node, int depth) {
    if (depth == 0 || !(node instanceof MappingNode map)) {
      return;
    }
    var seen = new HashSet<String>();
    for (var entry : map.getValue()) {
      if (entry.getKeyNode() instanceof ScalarNode key
          && !key.getValue().equals("<<")
          && !seen.add(key.getValue().toLowerCase(Locale.ROOT))) {
        throw refused(path + " has the key " + key.getValue() + " twice. Remove one of them");
      }
      refuseRepeatedKeys(entry.getValueNode(), depth - 1);
    }
  }

  /// Returns the entries of an inner map.
  ///
  /// @param origin names the map in messages
  public static Map<String, Node> entries(String origin, Node node) {
    var values = new LinkedHashMap<String, Node>();
    if (node instanceof MappingNode map) {
      new YamlFile(origin).collect(map, values, 0);
    } else if (!isNull(node)) {
      throw new ConfigException(origin + " must be a map");
    }
    return values;
  }

  /// Returns a node as YAML, for [#parse].
  static String text(Node node) {
    var format = DumpSettings.builder().build();
    return new Present(format).emitToString(new Serialize(format).serializeOne(node).iterator());
  }

  /// Whether a node means no value: empty, `~` or `null`.
  public static boolean isNull(Node node) {
    return node instanceof ScalarNode scalar
        && scalar.isPlain()
        && switch (scalar.getValue()) {
          case "", "~", "null", "Null", "NULL" -> true;
          default -> false;
        };
  }

  /// Returns the first documents, at most `limit`.
  private List<Node> compose(String text, int limit) {
    try {
      var documents =
          new Compose(LoadSettings.builder().build()).composeAllFromString(text).iterator();
      var first = new ArrayList<Node>();
      while (first.size() < limit && documents.hasNext()) {
        first.add(documents.next());
      }
      return first;
    } catch (MarkedYamlEngineException e) {
      throw notYaml(e, text);
    } catch (YamlEngineException e) {
      throw refused("the configuration file " + path + " is not YAML: " + e.getMessage());
    }
  }

  private ConfigException notYaml(MarkedYamlEngineException e, String text) {
    int line = e.getProblemMark().map(mark -> mark.getLine()).orElse(0);
    boolean tabs = text.lines().skip(line).limit(1).anyMatch(each -> each.contains("\t"));
    return refused(
        "the configuration file %s is not YAML: line %d: %s%s"
            .formatted(
                path, line + 1, e.getProblem(), tabs ? " (replace its tabs with spaces)" : ""));
  }

  private void collect(MappingNode map, Map<String, Node> values, int depth) {
    for (var entry : map.getValue()) {
      if (!(entry.getKeyNode() instanceof ScalarNode key)) {
        throw refused("the configuration file " + path + " has a key that is not a plain string");
      }
      if (!key.getValue().equals("<<")) {
        values.remove(key.getValue());
        values.put(key.getValue(), entry.getValueNode());
      }
    }
    for (var entry : map.getValue()) {
      if (entry.getKeyNode() instanceof ScalarNode key && key.getValue().equals("<<")) {
        merge(entry.getValueNode(), values, depth);
      }
    }
  }

  /// Adds the keys of a merged map that the map itself lacks.
  private void merge(Node merged, Map<String, Node> values, int depth) {
    if (depth == MAX_MERGES) {
      throw refused("the configuration file " + path + " has a cycle of merged maps");
    }
    switch (merged) {
      case MappingNode map -> {
        var more = new LinkedHashMap<String, Node>();
        collect(map, more, depth + 1);
        more.forEach(values::putIfAbsent);
      }
      case SequenceNode maps -> maps.getValue().forEach(map -> merge(map, values, depth + 1));
      default -> throw refused("<< in " + path + " needs a map");
    }
  }

  private ConfigException refused(String why) {
    return new ConfigException(why);
  }
}
