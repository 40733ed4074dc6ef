package io.concordkv.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The result of one test class.
///
/// @param passed the number of passed tests
/// @param processorMillis the processor time of the JVM and of the processes that have ended in it
/// @param failures the name and the stack trace of each failed test
/// @param skips the name and the reason of each skipped test
record ClassResult(int passed, long processorMillis, List<String> failures, List<String> skips) {
  /// Tells a result from the messages of the JVM, which share the standard output.
  private static final String PREFIX = "class-result ";

  static ClassResult failure(String text) {
    return new ClassResult(0, 0, List.of(text), List.of());
  }

  int tests() {
    return passed + failures.size() + skips.size();
  }

  /// Returns the result as one line.
  String encode() {
    return Stream.concat(failures.stream(), skips.stream())
        .map(text -> " " + URLEncoder.encode(text, UTF_8))
        .collect(
            Collectors.joining(
                "", PREFIX + passed + " " + processorMillis + " " + failures.size(), ""));
  }

  /// Returns the result in `line`, or nothing for any other line.
  static Optional<ClassResult> decode(String line) {
    if (!line.startsWith(PREFIX)) {
      return Optional.empty();
    }
    var words = line.substring(PREFIX.length()).split(" ", -1);
    var texts = Stream.of(words).skip(3).map(word -> URLDecoder.decode(word, UTF_8)).toList();
    int failed = Integer.parseInt(words[2]);
    return Optional.of(
        new ClassResult(
            Integer.parseInt(words[0]),
            Long.parseLong(words[1]),
            texts.subList(0, failed),
            texts.subList(failed, texts.size())));
  }
}
