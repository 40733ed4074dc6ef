package io.concordkv.runner;

import io.concordkv.runner.TestResult.Status;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The result of one test class.
///
/// @param processorMillis the processor time of the JVM and of the processes that have ended in it
record ClassResult(long processorMillis, List<TestResult> tests) {
  /// Tells a result from the messages of the JVM, which share the standard output.
  private static final String PREFIX = "class-result ";

  /// Returns a failure that belongs to no single test.
  static ClassResult failure(String what, String detail) {
    return new ClassResult(0, List.of(new TestResult(Status.FAILED, what, 0, detail)));
  }

  List<TestResult> with(Status status) {
    return tests.stream().filter(test -> test.status() == status).toList();
  }

  /// Returns the result as one line.
  String encode() {
    return tests.stream()
        .map(test -> " " + test.encode())
        .collect(Collectors.joining("", PREFIX + processorMillis, ""));
  }

  /// Returns the result in `line`, or nothing for any other line.
  static Optional<ClassResult> decode(String line) {
    if (!line.startsWith(PREFIX)) {
      return Optional.empty();
    }
    var words = line.substring(PREFIX.length()).split(" ", -1);
    return Optional.of(
        new ClassResult(
            Long.parseLong(words[0]), Stream.of(words).skip(1).map(TestResult::decode).toList()));
  }
}
