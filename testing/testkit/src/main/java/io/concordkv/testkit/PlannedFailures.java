package io.concordkv.testkit;

/// Planned failures of file operations. They affect files with `path` in their names: the next
/// `spared` operations succeed and the following `left` fail.
final class PlannedFailures {
  private String path = "";
  private long spared;
  private int left;

  void set(String path, long spared, int times) {
    this.path = path;
    this.spared = spared;
    left = times;
  }

  /// Whether the current operation on the file `of` fails.
  boolean next(String of) {
    if (left == 0 || !of.contains(path) || --spared >= 0) {
      return false;
    }
    left--;
    return true;
  }

  /// Cancels the remaining failures. Returns whether there were any.
  boolean takeBack() {
    boolean planned = left > 0;
    left = 0;
    return planned;
  }
}
