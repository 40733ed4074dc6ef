package io.concordkv.cli.readiness;

import java.util.List;

/// The result of one check.
///
/// @param finding the observation, in whole sentences
/// @param nextStep the remedy; empty for a passed or waived check
public record CheckResult(Status status, String finding, String nextStep) {
  public enum Status {
    PASSED,
    FAILED,
    /// The check could not be made. That is no pass.
    UNKNOWN,
    WAIVED
  }

  private static final int MAX_NAMES = 5;

  static CheckResult passed(String finding) {
    return new CheckResult(Status.PASSED, finding, "");
  }

  static CheckResult failed(String finding, String nextStep) {
    return new CheckResult(Status.FAILED, finding, nextStep);
  }

  static CheckResult unknown(String reason, String nextStep) {
    return new CheckResult(Status.UNKNOWN, reason, nextStep);
  }

  /// Returns the worse of both results, or this one if they are equal. Two failures are joined, so
  /// that one restart can correct both.
  CheckResult and(CheckResult other) {
    if (status == Status.FAILED && other.status == Status.FAILED) {
      return failed(finding + " " + other.finding, nextStep + " " + other.nextStep);
    }
    return other.status == Status.FAILED
            || (status == Status.PASSED && other.status == Status.UNKNOWN)
        ? other
        : this;
  }

  static String listed(List<String> names) {
    return listed(names, ", ");
  }

  static String listed(List<String> names, String separator) {
    return names.size() <= MAX_NAMES
        ? String.join(separator, names)
        : String.join(separator, names.subList(0, MAX_NAMES))
            + " and %d more".formatted(names.size() - MAX_NAMES);
  }
}
