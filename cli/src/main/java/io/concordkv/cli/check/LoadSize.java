package io.concordkv.cli.check;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;

/// The size of a load, with the numbers of `etcdctl check`.
enum LoadSize {
  SMALL(150, 10_000, 50),
  MEDIUM(1_000, 100_000, 200),
  LARGE(8_000, 1_000_000, 500),
  EXTRA_LARGE(15_000, 3_000_000, 1_000);

  /// The expected throughput.
  final int writesPerSecond;

  /// Number of pairs of the memory check.
  final int pairs;

  final int clients;

  LoadSize(int writesPerSecond, int pairs, int clients) {
    this.writesPerSecond = writesPerSecond;
    this.pairs = pairs;
    this.clients = clients;
  }

  static LoadSize parse(String text) {
    return switch (text) {
      case "s", "small" -> SMALL;
      case "m", "medium" -> MEDIUM;
      case "l", "large" -> LARGE;
      case "xl", "xLarge" -> EXTRA_LARGE;
      default ->
          throw new CommandFailure(
              ExitCode.BAD_FEATURE, "unknown load option " + text + "; use s, m, l or xl");
    };
  }
}
