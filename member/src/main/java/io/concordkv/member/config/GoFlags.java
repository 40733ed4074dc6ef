package io.concordkv.member.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Parses flags in the syntax of Go programs: `--f=v`, `--f v`, and both with one dash. Of a
/// repeated flag the last one counts, as in etcd. Only the [#LISTS] add up.
final class GoFlags {
  /// The lists of named items that etcd lacks. An item replaces an earlier one with its name, and
  /// an empty value removes all.
  private static final Set<String> LISTS = Set.of("keyspace-listen", "backup-target");

  private GoFlags() {}

  static Map<String, String> parse(List<String> arguments) {
    var flags = new LinkedHashMap<String, String>();
    for (var i = 0; i < arguments.size(); i++) {
      var argument = arguments.get(i);
      if (!argument.startsWith("-") || argument.equals("-") || argument.equals("--")) {
        var previous = i == 0 ? "" : arguments.get(i - 1);
        boolean afterSwitch = UnsupportedFlags.isSwitch(previous.replaceFirst("^--?", ""));
        throw new ConfigException(
            "unexpected argument \"%s\": a server takes flags only%s"
                .formatted(
                    argument,
                    afterSwitch
                        ? ". Join a switch and its value, as in " + previous + "=false"
                        : ""));
      }
      var text = argument.substring(argument.startsWith("--") ? 2 : 1);
      var equals = text.indexOf('=');
      var name = equals < 0 ? text : text.substring(0, equals);
      if (!known(name)) {
        throw new ConfigException("unknown flag --" + name + NameSuggestion.hint(name, "--"));
      }
      if (equals >= 0) {
        put(flags, name, text.substring(equals + 1));
      } else if (UnsupportedFlags.isSwitch(name)) {
        flags.put(name, "true");
      } else if (i + 1 < arguments.size()) {
        i++;
        put(flags, name, arguments.get(i));
      } else {
        throw new ConfigException("flag --" + name + " needs a value");
      }
    }
    return flags;
  }

  static void put(Map<String, String> flags, String name, String value) {
    boolean adds = LISTS.contains(name) && !value.isEmpty();
    flags.merge(name, value, (earlier, _) -> adds ? merged(earlier, value) : value);
  }

  private static String merged(String earlier, String later) {
    var replaced = Stream.of(later.split(",")).map(GoFlags::itemName).toList();
    var kept =
        Stream.of(earlier.split(","))
            .filter(item -> !item.isEmpty() && !replaced.contains(itemName(item)));
    return Stream.concat(kept, Stream.of(later)).collect(Collectors.joining(","));
  }

  private static String itemName(String item) {
    return item.split("=", 2)[0].strip().toLowerCase(Locale.ROOT);
  }

  static boolean known(String key) {
    return key.equals("config") || ServerSetting.of(key).isPresent() || UnsupportedFlags.known(key);
  }
}
