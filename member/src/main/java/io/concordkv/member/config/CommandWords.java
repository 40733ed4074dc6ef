package io.concordkv.member.config;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/// The words of a command that needs no server, such as `snapshot restore`. Flags have the syntax
/// of Go programs and may stand anywhere among the other words.
///
/// @param operands the words that are not flags
/// @param flags values by name, without dashes; of a repeated flag the last one counts, but
///   `--endpoints` and the lists of [GoFlags] add up
public record CommandWords(List<String> operands, Map<String, String> flags) {
  /// @param isSwitch whether a flag takes no value
  /// @throws ConfigException if a flag lacks its value
  public static CommandWords of(List<String> words, Predicate<String> isSwitch) {
    var parsed = new CommandWords(new ArrayList<>(), new LinkedHashMap<>());
    var rest = words.iterator();
    while (rest.hasNext()) {
      var word = rest.next();
      if (word.equals("--")) {
        rest.forEachRemaining(parsed.operands::add);
      } else if (!word.startsWith("-") || word.equals("-")) {
        parsed.operands.add(word);
      } else {
        parsed.flag(word.substring(word.startsWith("--") ? 2 : 1), isSwitch, rest);
      }
    }
    return parsed;
  }

  private void flag(String text, Predicate<String> isSwitch, Iterator<String> rest) {
    int equals = text.indexOf('=');
    if (equals >= 0) {
      put(text.substring(0, equals), text.substring(equals + 1));
    } else if (isSwitch.test(text)) {
      flags.put(text, "true");
    } else if (rest.hasNext()) {
      put(text, rest.next());
    } else {
      throw new ConfigException("flag --" + text + " needs a value");
    }
  }

  private void put(String name, String value) {
    if (name.equals("endpoints")) {
      flags.merge(name, value, (earlier, _) -> earlier + "," + value);
    } else {
      GoFlags.put(flags, name, value);
    }
  }

  /// Splits the words of a server's command line. `switches` names further flags without a value.
  ///
  /// @param switches further flags that take no value
  public static CommandWords ofServer(List<String> words, String... switches) {
    return of(words, name -> UnsupportedFlags.isSwitch(name) || List.of(switches).contains(name));
  }

  /// Returns each flag with its value as one word.
  public List<String> flagWords() {
    return flags.entrySet().stream()
        .map(flag -> "--" + flag.getKey() + "=" + flag.getValue())
        .toList();
  }
}
