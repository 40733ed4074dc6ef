package io.concordkv.member.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/// A YAML configuration file. Its keys are the names of the flags, in any letter case, and the
/// sections of etcd's format.
///
/// @param values the text of each known key
/// @param unknown keys that neither this program nor etcd knows, in the order of the file
record ConfigFile(Map<String, String> values, List<String> unknown) {
  /// Durations that etcd reads as nanoseconds in a file. As flags they have a unit.
  private static final List<String> DURATIONS =
      List.of(
          "backend-batch-interval",
          "compact-hash-check-time",
          "compaction-sleep-interval",
          "corrupt-check-time",
          "discovery-dial-timeout",
          "discovery-keepalive-time",
          "discovery-keepalive-timeout",
          "discovery-request-timeout",
          "downgrade-check-time",
          "grpc-keepalive-interval",
          "grpc-keepalive-min-time",
          "grpc-keepalive-timeout",
          "warning-apply-duration",
          "warning-unary-request-duration",
          "watch-progress-notify-interval");

  /// Keys of a TLS section and the rest of the flag that each one stands for.
  private static final Map<String, String> TLS_KEYS =
      Map.of(
          "cert-file", "cert-file",
          "key-file", "key-file",
          "client-cert-file", "client-cert-file",
          "client-key-file", "client-key-file",
          "client-cert-auth", "client-cert-auth",
          "trusted-ca-file", "trusted-ca-file",
          "auto-tls", "auto-tls",
          "allowed-cn", "cert-allowed-cn",
          "allowed-hostname", "cert-allowed-hostname",
          "skip-client-san-verification", "skip-client-san-verification");

  /// @param likeEtcd whether repeated keys and further documents are ignored, instead of refused
  /// @throws ConfigException if the file is missing or a known key has an unusable value
  static ConfigFile read(String path, boolean likeEtcd) {
    var file = new ConfigFile(new LinkedHashMap<>(), new ArrayList<>());
    var entries = likeEtcd ? YamlFile.read(path) : YamlFile.readWhole(path);
    entries.forEach((key, node) -> file.add(path, plain(key), key, node));
    return file;
  }

  private static String plain(String key) {
    return GoFlags.known(key) ? key : key.toLowerCase(Locale.ROOT);
  }

  private void add(String path, String key, String written, Node node) {
    switch (key) {
      case "client-transport-security" -> security(path, key, node, "client-");
      case "peer-transport-security" -> security(path, key, node, "peer-");
      case "authenticators" ->
          values.put(
              key, node instanceof MappingNode ? YamlFile.text(node) : text(path, key, node));
      case "socket-options" ->
          section(path, key, node)
              .forEach((name, value) -> values.put("socket-" + name, text(path, key, value)));
      case "discovery-config" -> {
        var discovery = section(path, key, node);
        if (discovery.containsKey("token")) {
          values.put("discovery-token", text(path, key, discovery.get("token")));
        }
        if (discovery.get("client") instanceof MappingNode client) {
          discoveryClient(path, key, section(path, key, client));
        }
      }
      default -> {
        if (GoFlags.known(key)) {
          values.put(key, value(key, text(path, key, node), node));
        } else {
          unknown.add(written);
        }
      }
    }
  }

  /// Adds the settings of the client for discovery, which also has sections.
  private void discoveryClient(String path, String key, Map<String, Node> client) {
    client.forEach((name, node) -> {
      switch (name) {
        case "secure" -> discoveryClient(path, key, section(path, key, node));
        case "auth" -> {
          var auth = section(path, key, node);
          if (auth.containsKey("username")) {
            values.put("discovery-user", text(path, key, auth.get("username")));
          }
          if (auth.containsKey("password")) {
            values.put("discovery-password", text(path, key, auth.get("password")));
          }
        }
        default -> {
          var flag = "discovery-" + name;
          if (GoFlags.known(flag)) {
            values.put(flag, value(flag, text(path, key, node), node));
          } else {
            unknown.add(key + ": " + name);
          }
        }
      }
    });
  }

  private static Map<String, Node> section(String path, String key, Node node) {
    if (YamlFile.isNull(node)) {
      return Map.of();
    }
    if (!(node instanceof MappingNode map)) {
      throw new ConfigException("key " + key + " in " + path + " must be a map");
    }
    var section = new LinkedHashMap<String, Node>();
    for (var entry : map.getValue()) {
      if (entry.getKeyNode() instanceof ScalarNode name) {
        section.put(name.getValue().toLowerCase(Locale.ROOT), entry.getValueNode());
      }
    }
    return section;
  }

  /// Adds the keys of a TLS section as flags. Those of clients mostly have no prefix.
  private void security(String path, String section, Node node, String prefix) {
    section(path, section, node)
        .forEach((name, value) -> {
          var flag = TLS_KEYS.get(name);
          if (flag == null) {
            unknown.add(section + "." + name);
            return;
          }
          boolean bare = prefix.equals("client-") && !flag.startsWith("cert-allowed");
          var key = bare ? flag : prefix + flag;
          if (GoFlags.known(key)) {
            values.put(key, value(key, text(path, name, value), value));
          }
        });
  }

  private static String text(String path, String key, Node node) {
    return switch (node) {
      // A block scalar (`|`) ends with a line break.
      case ScalarNode scalar ->
          YamlFile.isNull(scalar) ? "" : scalar.getValue().replaceFirst("[\r\n]+$", "");
      case SequenceNode list ->
          list.getValue().stream()
              .map(part -> {
                if (part instanceof ScalarNode scalar) {
                  return scalar.getValue();
                }
                throw new ConfigException("key " + key + " in " + path + " has a list of lists");
              })
              .collect(Collectors.joining(","));
      default ->
          throw new ConfigException("key " + key + " in " + path + " must be one value or a list");
    };
  }

  /// Converts a value to the syntax of flags. YAML has more words for true and false.
  private static String value(String key, String text, Node node) {
    boolean plain = node instanceof ScalarNode scalar && scalar.isPlain();
    if (plain && UnsupportedFlags.isSwitch(key)) {
      return switch (text.toLowerCase(Locale.ROOT)) {
        case "y", "yes", "on", "true" -> "true";
        case "n", "no", "off", "false" -> "false";
        default -> text;
      };
    }
    boolean duration = DURATIONS.contains(UnsupportedFlags.plain(key));
    return plain && duration && text.matches("[0-9]+") ? text + "ns" : text;
  }
}
