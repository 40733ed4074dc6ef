package io.concordkv.client;

import java.util.stream.IntStream;

/// The seeds of a property. The test kit's `Gen` needs a newer Java than this module.
public final class Seeds {
  private Seeds() {}

  /// Returns 1 to `count`, or the seed or range in the system property `seeds`.
  public static int[] upTo(int count) {
    var chosen = System.getProperty("seeds", "");
    var ends = (chosen.isBlank() ? "1-" + count : chosen).split("-", 2);
    return IntStream.rangeClosed(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]))
        .toArray();
  }
}
