package io.concordkv.sim.scale;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Compares simulated clusters of several sizes: `ScaleSim NODES [SEED]`. NODES is a list like
/// `3,12,48,96`. Each size runs with puts alone, and then with some commits over two shards.
public final class ScaleSim {
  private static final int MIN_NODES = 3;

  /// A keyspace has at most 1,024 shards.
  private static final int MAX_NODES = 1024 / ScaleCluster.SHARDS_PER_NODE;

  private static final List<Integer> TWO_SHARD_PERCENTS = List.of(0, 10);
  private static final Duration MEASURED = Duration.ofMillis(500);
  private static final Pattern SEPARATORS = Pattern.compile("[,;\\s]+");

  private ScaleSim() {}

  public static void main(String[] arguments) {
    List<Integer> sizes;
    long seed;
    try {
      sizes = sizes(arguments.length > 0 ? arguments[0] : "");
      seed = arguments.length > 1 ? Long.parseLong(arguments[1].strip()) : 1;
    } catch (IllegalArgumentException mistake) {
      System.err.printf(
          "give NODES as numbers from %d to %d, like 3,12,48, and SEED as one number%n",
          MIN_NODES, MAX_NODES);
      System.exit(2);
      return;
    }
    IO.println(
        "| nodes | two shards | full load: writes/s | of linear | busy | frames | light load: busy"
            + " | frames | log entries | busiest node | failed |");
    IO.println("|---:".repeat(11) + "|");
    TWO_SHARD_PERCENTS.forEach(percent -> compare(seed, sizes, percent));
  }

  /// The sizes in ascending order.
  static List<Integer> sizes(String text) {
    var sizes =
        Stream.of(SEPARATORS.split(text.strip(), 0)).map(Integer::valueOf).sorted().toList();
    if (sizes.isEmpty() || sizes.getFirst() < MIN_NODES || sizes.getLast() > MAX_NODES) {
      throw new IllegalArgumentException(text);
    }
    return sizes;
  }

  private static void compare(long seed, List<Integer> sizes, int twoShardPercent) {
    ScaleRun.Loads smallest = null;
    for (int nodes : sizes) {
      var loads = ScaleRun.measure(seed, nodes, twoShardPercent, MEASURED);
      smallest = smallest == null ? loads : smallest;
      System.out.printf(
          Locale.ROOT,
          "| %d | %d %% | %,.0f | %.2f | %.0f %% | %.2f | %.0f %% | %.2f | %.2f | %.2f | %d |%n",
          nodes,
          twoShardPercent,
          loads.full().writesPerNode() * nodes,
          loads.ofLinear(smallest),
          100 * loads.full().meanBusy(),
          loads.full().framesPerWrite(),
          100 * loads.light().meanBusy(),
          loads.light().framesPerWrite(),
          loads.light().entriesPerWrite(),
          loads.light().busiestToMean(),
          loads.failed());
    }
  }
}
