package io.concordkv.cli.transfer;

import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/// Runs the blocking calls of an import or export concurrently.
final class TransferCalls {
  private static final int MAX_CALLS = 64;

  private TransferCalls() {}

  /// Returns the results in the order of the items. The first exception ends the stream.
  static <T, R> Stream<R> map(Stream<T> items, Function<T, R> call) {
    return items.gather(Gatherers.mapConcurrent(MAX_CALLS, call));
  }
}
