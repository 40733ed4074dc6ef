package io.concordkv.member.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Settings from environment variables: a prefix and the name in upper case with underscores.
///
/// @param values settings by flag name
/// @param warnings warnings about unknown variables with the prefix, one line each
record SettingVariables(Map<String, ServerSettings.Value> values, List<String> warnings) {
  /// Variables that other parts of the program read.
  private static final List<String> OTHERS =
      List.of(
          "CONCORD_CACERT",
          "CONCORD_CACHE",
          "CONCORD_CERT",
          "CONCORD_COMMAND_TIMEOUT",
          "CONCORD_DIAL_TIMEOUT",
          "CONCORD_ENDPOINTS",
          "CONCORD_HEX",
          "CONCORD_INSECURE_SKIP_TLS_VERIFY",
          "CONCORD_INSECURE_TRANSPORT",
          "CONCORD_JAVA_HOME",
          "CONCORD_JAVA_OPTS",
          "CONCORD_KEY",
          "CONCORD_PROXY",
          "CONCORD_SERVER_JAVA_OPTS",
          "ETCD_UNSUPPORTED_ARCH");

  /// Variables by which container tools describe a service named `etcd` or `concord`.
  private static final Pattern SERVICE =
      Pattern.compile("[A-Z]+_(.*_)?(SERVICE_HOST|SERVICE_PORT.*|PORT|PORT_[0-9]+_(TCP|UDP).*)");

  /// @param prefixes prefixes in order of precedence
  static SettingVariables read(Map<String, String> environment, List<String> prefixes) {
    var variables = new SettingVariables(new LinkedHashMap<>(), new ArrayList<>());
    for (var prefix : prefixes.reversed()) {
      new TreeMap<>(environment).forEach((name, text) -> variables.add(prefix, name, text));
    }
    return variables;
  }

  private void add(String prefix, String name, String text) {
    var value = text.replaceFirst("[\r\n]+$", "");
    boolean ours = name.regionMatches(true, 0, prefix, 0, prefix.length());
    if (!ours || value.isEmpty() || OTHERS.contains(name)) {
      return;
    }
    var key = name.substring(prefix.length()).toLowerCase(Locale.ROOT).replace('_', '-');
    if (!name.startsWith(prefix) || !GoFlags.known(key)) {
      if (SERVICE.matcher(name).matches()) {
        return;
      }
      warnings.add(
          name + " is not a known variable and is ignored" + NameSuggestion.variable(key, prefix));
      return;
    }
    if (value.length() > 1 && value.matches("(?s)([\"']).*\\1")) {
      // The value may contain a password, so the warning does not show it.
      warnings.add("the quotes in " + name + " are part of the value");
    }
    values.put(key, new ServerSettings.Value(value, name));
  }
}
