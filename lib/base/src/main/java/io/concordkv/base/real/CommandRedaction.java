package io.concordkv.base.real;

import java.io.IOException;
import java.io.Reader;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Masks the text of a shell command in its error output. The shell and many tools quote their
/// arguments, which may contain a secret.
///
/// A *term* is a word of the command, or a run of letters and digits in it, with or without its
/// quotes. Each word of the output that has a term is masked as a whole.
final class CommandRedaction {
  private static final String MASK = "***";
  private static final Pattern WORD = Pattern.compile("\\S+");
  private static final Pattern RUN = Pattern.compile("[\\p{L}\\p{N}]+");

  /// A shorter term occurs in unrelated words, so it matches only a whole run.
  private static final int MIN_PART_CHARS = 4;

  /// A longer word of the output is masked unread.
  private static final int MAX_WORD_CHARS = 4096;

  private final List<String> terms;

  CommandRedaction(String command) {
    var text = command + " " + command.replaceAll("['\"\\\\]", "");
    terms = Stream.concat(find(WORD, text), find(RUN, text)).distinct().toList();
  }

  private static Stream<String> find(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(MatchResult::group);
  }

  /// Copies each word as soon as it is complete, so that a prompt appears before its response.
  void copy(Reader errors, Appendable out) throws IOException {
    var word = new StringBuilder();
    for (int next = errors.read(); next >= 0; next = errors.read()) {
      if (Character.isWhitespace(next)) {
        out.append(masked(word.toString()) + (char) next);
        word.setLength(0);
      } else if (word.length() <= MAX_WORD_CHARS) {
        word.append((char) next);
      }
    }
    if (!word.isEmpty()) {
      out.append(masked(word.toString()) + "\n");
    }
  }

  private String masked(String word) {
    boolean quotes =
        word.length() > MAX_WORD_CHARS
            || find(RUN, word).anyMatch(terms::contains)
            || terms.stream()
                .anyMatch(term -> term.length() >= MIN_PART_CHARS && word.contains(term));
    return quotes ? MASK : word;
  }
}
