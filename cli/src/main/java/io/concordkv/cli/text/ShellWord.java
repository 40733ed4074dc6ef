package io.concordkv.cli.text;

import java.util.regex.Pattern;

/// Words of commands that users paste into a shell.
public final class ShellWord {
  private static final Pattern PLAIN = Pattern.compile("[\\p{L}\\p{N}_./:=@%+,-]+");

  private ShellWord() {}

  /// Returns the text with quotes if a shell would split or change it.
  public static String of(String text) {
    return PLAIN.matcher(text).matches() ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
