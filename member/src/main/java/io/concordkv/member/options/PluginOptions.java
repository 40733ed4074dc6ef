package io.concordkv.member.options;

import io.concordkv.base.text.Periods;
import io.concordkv.edge.auth.ExternalLogins;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.config.YamlFile;
import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.host.PluginDirectory;
import io.concordkv.plugin.host.PluginException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/// Reads the settings for plugins, and creates the authenticators.
final class PluginOptions {
  private static final String DEFAULT_TIMEOUT = "3s";

  private PluginOptions() {}

  static PluginDirectory directory(ServerSettings settings) {
    try {
      return PluginDirectory.of(settings.text(ServerSetting.PLUGIN_DIR));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(settings.origin(ServerSetting.PLUGIN_DIR) + ": " + e.getMessage());
    }
  }

  static Map<String, ExternalLogins> authenticators(
      ServerSettings settings, PluginDirectory plugins) {
    var all = new TreeMap<String, ExternalLogins>();
    if (settings.given(ServerSetting.AUTHENTICATORS)) {
      var origin = settings.origin(ServerSetting.AUTHENTICATORS);
      YamlFile.parse(origin, settings.text(ServerSetting.AUTHENTICATORS))
          .forEach((name, node) ->
              all.put(name, authenticator(origin + ": " + name, name, node, plugins)));
    }
    return all;
  }

  private static ExternalLogins authenticator(
      String origin, String name, Node node, PluginDirectory plugins) {
    if (!name.matches("[A-Za-z0-9._-]+")) {
      throw new ConfigException(
          origin + ": a name has only letters, digits, dots, hyphens and underscores");
    }
    var values = new TreeMap<String, String>();
    var grants = new ArrayList<ExternalLogins.Grant>();
    // The own keys come first, and win over merged ones in any letter case.
    var entries = new TreeMap<String, Node>();
    YamlFile.entries(origin, node)
        .forEach((key, value) -> entries.putIfAbsent(key.toLowerCase(Locale.ROOT), value));
    entries.forEach((key, value) -> {
      if (key.equals("roles")) {
        grants.addAll(grants(origin + ": roles", value));
      } else {
        values.put(key, text(origin + ": " + key, value));
      }
    });
    var plugin = values.remove("plugin");
    if (plugin == null || grants.isEmpty()) {
      throw new ConfigException(
          origin
              + " needs plugin and roles, as in {plugin: ldap, roles: {KEYSPACE: {GROUP: ROLE}}}");
    }
    var timeout =
        timeout(origin, Objects.requireNonNullElse(values.remove("timeout"), DEFAULT_TIMEOUT));
    try {
      return new ExternalLogins(
          name, plugins.open(plugin), new PluginSettings(values), grants, timeout);
    } catch (PluginException e) {
      throw new ConfigException(origin + ": " + e.getMessage());
    }
  }

  private static Duration timeout(String origin, String text) {
    try {
      var timeout = Periods.parseTimer(text);
      if (timeout.toMillis() > 0) {
        return timeout;
      }
    } catch (NumberFormatException e) {
      // reported below
    }
    throw new ConfigException(origin + ": timeout must be a time with a unit, such as 3s");
  }

  private static List<ExternalLogins.Grant> grants(String origin, Node keyspaces) {
    var grants = new ArrayList<ExternalLogins.Grant>();
    for (var keyspace : YamlFile.entries(origin, keyspaces).entrySet()) {
      var place = origin + ": the keyspace " + keyspace.getKey();
      YamlFile.entries(place, keyspace.getValue())
          .forEach((group, roles) -> {
            for (var role : roles instanceof SequenceNode list ? list.getValue() : List.of(roles)) {
              grants.add(
                  new ExternalLogins.Grant(
                      keyspace.getKey().toLowerCase(Locale.ROOT),
                      group,
                      text(place + ": " + group, role)));
            }
          });
    }
    return grants;
  }

  private static String text(String origin, Node node) {
    if (node instanceof ScalarNode scalar) {
      return YamlFile.isNull(scalar) ? "" : scalar.getValue().replaceFirst("[\r\n]+$", "");
    }
    throw new ConfigException(origin + " must be one value; put a text with braces into quotes");
  }
}
