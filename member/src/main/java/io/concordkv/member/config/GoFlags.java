package io.concordkv.member.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Parses flags in the syntax of Go programs: `--f=v`, `--f v`, and both with one dash. Of a
/// repeated flag the last one counts.
final class GoFlags {
  private GoFlags() {}

  static Map<String, String> parse(List<String> arguments) {
    var flags = new LinkedHashMap<String, String>();
    for (var i = 0; i < arguments.size(); i++) {
      var argument = arguments.get(i);
      if (!argument.startsWith("-") || argument.equals("-") || argument.equals("--")) {
        throw new ConfigException(
            "unexpected argument \"" + argument + "\": a server takes flags only");
      }
      var text = argument.substring(argument.startsWith("--") ? 2 : 1);
      var equals = text.indexOf('=');
      var name = equals < 0 ? text : text.substring(0, equals);
      if (!known(name)) {
        throw new ConfigException("unknown flag --" + name + NameSuggestion.hint(name, "--"));
      }
      if (equals >= 0) {
        flags.put(name, text.substring(equals + 1));
      } else if (UnsupportedFlags.isSwitch(name) && !hasSeparateValue(name, arguments, i + 1)) {
        flags.put(name, "true");
      } else if (i + 1 < arguments.size()) {
        i++;
        flags.put(name, arguments.get(i));
      } else {
        throw new ConfigException("flag --" + name + " needs a value");
      }
    }
    return flags;
  }

  /// Released versions read the next argument as the value of `--audit-log-required`.
  private static boolean hasSeparateValue(String name, List<String> arguments, int next) {
    return name.equals(ServerSetting.AUDIT_LOG_REQUIRED.key())
        && next < arguments.size()
        && !arguments.get(next).startsWith("-");
  }

  static boolean known(String key) {
    return key.equals("config") || ServerSetting.of(key).isPresent() || UnsupportedFlags.known(key);
  }
}
