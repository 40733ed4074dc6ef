package io.concordkv.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;

/// The result of one test, or of a failed or skipped container of tests.
///
/// @param detail the stack trace of a failure, the reason for a skip, or the warnings of a passed
///   test
record TestResult(Status status, String name, long millis, String detail) {
  enum Status {
    PASSED,
    FAILED,
    SKIPPED
  }

  /// Returns the result as one word.
  String encode() {
    return String.join(
        ",",
        status.name(),
        URLEncoder.encode(name, UTF_8),
        Long.toString(millis),
        URLEncoder.encode(detail, UTF_8));
  }

  static TestResult decode(String word) {
    var fields = word.split(",", -1);
    return new TestResult(
        Status.valueOf(fields[0]),
        URLDecoder.decode(fields[1], UTF_8),
        Long.parseLong(fields[2]),
        URLDecoder.decode(fields[3], UTF_8));
  }
}
