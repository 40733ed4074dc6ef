package io.concordkv.inspection.load;

import io.concordkv.proto.v1.HotKeysRequest.Order;
import io.concordkv.proto.v1.HotSpot;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/// Sums the reads, writes and bytes of at most 512 spots. A full table forgets all but the hottest
/// ones in each order, so a sum may be too low, but a spot with a large share stays.
final class HotSpotTable {
  private static final int CAPACITY = 512;
  private static final int KEPT_IN_EACH_ORDER = CAPACITY / 8;

  private static final class Sums {
    double reads;
    double writes;
    double bytes;
  }

  /// By spots without rates.
  private final Map<HotSpot, Sums> spots = new HashMap<>();

  /// @param spot without rates
  void add(HotSpot spot, double reads, double writes, double bytes) {
    if (spots.size() >= CAPACITY && !spots.containsKey(spot)) {
      var kept = new HashSet<HotSpot>();
      for (var order : List.of(Order.CALLS, Order.READS, Order.WRITES, Order.BYTES)) {
        top(order, KEPT_IN_EACH_ORDER).forEach(entry -> kept.add(entry.getKey()));
      }
      spots.keySet().retainAll(kept);
    }
    var sums = spots.computeIfAbsent(spot, _ -> new Sums());
    sums.reads += reads;
    sums.writes += writes;
    sums.bytes += bytes;
  }

  /// Adds the rates of a row.
  void add(HotSpot row) {
    var spot = row.toBuilder().clearReadsPerSecond().clearWritesPerSecond().clearBytesPerSecond();
    add(spot.build(), row.getReadsPerSecond(), row.getWritesPerSecond(), row.getBytesPerSecond());
  }

  /// The hottest spots, with their sums divided by `seconds`.
  List<HotSpot> rows(Order order, int limit, double seconds) {
    return top(order, limit).stream()
        .map(entry ->
            entry.getKey().toBuilder()
                .setReadsPerSecond(entry.getValue().reads / seconds)
                .setWritesPerSecond(entry.getValue().writes / seconds)
                .setBytesPerSecond(entry.getValue().bytes / seconds)
                .build())
        .toList();
  }

  private List<Map.Entry<HotSpot, Sums>> top(Order order, int limit) {
    ToDoubleFunction<Sums> heat =
        switch (order) {
          case CALLS, UNRECOGNIZED -> sums -> sums.reads + sums.writes;
          case READS -> sums -> sums.reads;
          case WRITES -> sums -> sums.writes;
          case BYTES -> sums -> sums.bytes;
        };
    return spots.entrySet().stream()
        .filter(entry -> heat.applyAsDouble(entry.getValue()) > 0)
        .sorted(Comparator.comparingDouble(entry -> -heat.applyAsDouble(entry.getValue())))
        .limit(limit)
        .toList();
  }
}
