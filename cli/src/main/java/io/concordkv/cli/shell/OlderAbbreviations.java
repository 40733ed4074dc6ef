package io.concordkv.cli.shell;

import java.util.Locale;
import java.util.Map;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/// Keeps the meaning of short names that a later command has made ambiguous: `wat` stays `watch`,
/// as in etcdctl.
final class OlderAbbreviations implements IParameterPreprocessor {
  /// The shortest abbreviation of each such command.
  private static final Map<String, String> SHORTEST =
      Map.of(
          "put",
          "p",
          "version",
          "v",
          "watch",
          "w",
          "downgrade",
          "do",
          "status",
          "st",
          "user",
          "u",
          "series",
          "se");

  /// @param words the first one is on top
  @Override
  @SuppressWarnings("JdkObsolete") // The type is that of picocli.
  public boolean preprocess(
      Stack<String> words, CommandSpec root, @Nullable ArgSpec none, Map<String, Object> state) {
    int at = words.size() - 1 - CommandChoice.position(root, words.reversed());
    if (at >= 0) {
      var word = words.get(at).toLowerCase(Locale.ROOT);
      for (var command : SHORTEST.entrySet()) {
        if (word.startsWith(command.getValue()) && command.getKey().startsWith(word)) {
          words.set(at, command.getKey());
        }
      }
    }
    return false;
  }
}
