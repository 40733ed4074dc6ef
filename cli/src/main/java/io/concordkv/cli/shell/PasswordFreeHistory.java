package io.concordkv.cli.shell;

import io.concordkv.cli.text.WordSplitter;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jline.reader.impl.history.DefaultHistory;

/// The history of the prompt. It leaves out each line that has a password or a token.
final class PasswordFreeHistory extends DefaultHistory {
  /// Options with a secret value.
  private static final Pattern SECRETS = Pattern.compile("--(.+-)?(password|token)");

  /// Options with a user name that a password may follow.
  private static final Pattern USERS = Pattern.compile("--(.+-)?user");

  @Override
  public void add(Instant time, String text) {
    if (text.lines().noneMatch(PasswordFreeHistory::hasPassword)) {
      super.add(time, text);
    }
  }

  static boolean hasPassword(String line) {
    var words = words(line);
    for (int i = 0; i < words.size(); i++) {
      var word = words.get(i);
      var option = word.replaceFirst("=.*", "");
      var value = word.equals(option) && i + 1 < words.size() ? words.get(i + 1) : word;
      if (SECRETS.matcher(option).matches()
          || (USERS.matcher(option).matches() && value.contains(":"))) {
        return true;
      }
    }
    return addsUser(words);
  }

  /// Whether the line may be `user add name:password`. Options can stand between these words.
  private static boolean addsUser(List<String> words) {
    int position = 0;
    for (var word : words) {
      var lower = word.toLowerCase(Locale.ROOT);
      if (position == 2 && word.contains(":")) {
        return true;
      }
      if (!lower.isEmpty() && position < 2 && List.of("user", "add").get(position).equals(lower)) {
        position++;
      }
    }
    return false;
  }

  private static List<String> words(String line) {
    try {
      return WordSplitter.of(line);
    } catch (IllegalArgumentException openQuote) {
      return List.of(line.split("[\\s'\"]+", -1));
    }
  }
}
