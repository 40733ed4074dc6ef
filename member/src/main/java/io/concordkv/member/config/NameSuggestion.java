package io.concordkv.member.config;

import java.util.Comparator;
import java.util.Locale;
import java.util.stream.Stream;

/// Suggests the known name that is most similar to an unknown one.
public final class NameSuggestion {
  private NameSuggestion() {}

  /// Returns ` (did you mean x?)`, or an empty string if no name is similar.
  static String hint(String wrong, String prefix) {
    return Stream.concat(
            Stream.of(ServerSetting.values()).map(ServerSetting::key), UnsupportedFlags.all())
        .min(Comparator.comparingInt(name -> distance(wrong, name)))
        .filter(name -> distance(wrong, name) <= Math.max(2, wrong.length() / 3))
        .map(name -> " (did you mean " + prefix + name + "?)")
        .orElse("");
  }

  /// Returns ` (did you mean x?)` for a wrong environment variable, or an empty string if no name
  /// is similar.
  static String variable(String wrong, String prefix) {
    var hint = hint(wrong, "");
    int name = " (did you mean ".length();
    return hint.isEmpty()
        ? ""
        : hint.substring(0, name)
            + prefix
            + hint.substring(name).toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /// The edit distance: inserted, deleted or changed letters (Levenshtein 1966).
  public static int distance(String a, String b) {
    var row = new int[b.length() + 1];
    for (var j = 0; j <= b.length(); j++) {
      row[j] = j;
    }
    for (var i = 1; i <= a.length(); i++) {
      var diagonal = row[0];
      row[0] = i;
      for (var j = 1; j <= b.length(); j++) {
        var above = row[j];
        var change = a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1;
        row[j] = Math.min(Math.min(above, row[j - 1]) + 1, diagonal + change);
        diagonal = above;
      }
    }
    return row[b.length()];
  }
}
