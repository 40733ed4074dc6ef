package io.concordkv.bench;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Settings of a benchmark in environment variables. `make` passes unset ones as empty.
public final class BenchVariables {
  private BenchVariables() {}

  public static String text(String name, String fallback) {
    var text = System.getenv().getOrDefault(name, "");
    return text.isEmpty() ? fallback : text;
  }

  public static int number(String name, int fallback) {
    var text = text(name, Integer.toString(fallback));
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(name + " must be a number, not " + text, e);
    }
  }

  /// Returns the program in ETCD, or null if the variable is not set.
  ///
  /// @throws IllegalArgumentException if it is not a program, or is ConcordKV itself
  public static @Nullable Path etcd() throws IOException {
    var name = text("ETCD", "");
    if (name.isEmpty()) {
      return null;
    }
    var program = Path.of(name).toAbsolutePath();
    ClusterBench.refuseOurselves(program, BenchCluster.root());
    return program;
  }
}
