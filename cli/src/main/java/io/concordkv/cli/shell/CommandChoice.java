package io.concordkv.cli.shell;

import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/// Finds the command that arguments name, before they are parsed. The parser then needs no model of
/// the other commands, which would cost more than all the rest of a `get`.
final class CommandChoice {
  /// Commands that describe the others.
  private static final Set<String> NEED_ALL = Set.of("help", "completion");

  private CommandChoice() {}

  /// Returns the index of the first word behind the global options; it may be behind the end.
  static int position(CommandSpec root, List<String> words) {
    int at = 0;
    while (at < words.size() && words.get(at).startsWith("-")) {
      var option = root.optionsMap().get(words.get(at));
      at += 1 + (option == null ? 0 : option.arity().min());
    }
    return at;
  }

  /// Returns the names of `all` that the parser needs. Abbreviations, mistakes and the general help
  /// need all.
  static Set<String> needed(CommandSpec root, List<String> words, Set<String> all) {
    int at = position(root, words);
    if (at >= words.size() || !all.contains(words.get(at)) || NEED_ALL.contains(words.get(at))) {
      return all;
    }
    for (var word : words.subList(0, at)) {
      var option = root.optionsMap().get(word.split("=", 2)[0]);
      if (word.startsWith("-") ? option == null || option.usageHelp() : all.contains(word)) {
        return all;
      }
    }
    return Set.of(words.get(at));
  }

  static String name(Object command) {
    return command.getClass().getAnnotation(Command.class).name();
  }
}
