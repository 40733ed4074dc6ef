package io.concordkv.testkit;

/// Chooses how many seeds, rounds or variants a test runs.
///
/// A test that uses it needs the JUnit tag `scaled`. Then `make test` runs it with the small
/// amount, and `make test-long` runs it again with the full one, by `-Dconcord.repetitions=full`.
public final class Repetitions {
  private static final boolean FULL = "full".equals(System.getProperty("concord.repetitions"));

  private Repetitions() {}

  /// The amount for this run.
  public static <T> T of(T small, T full) {
    return FULL ? full : small;
  }
}
