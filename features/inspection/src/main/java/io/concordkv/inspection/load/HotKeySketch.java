package io.concordkv.inspection.load;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.HotKeysRequest;
import io.concordkv.proto.v1.HotKeysResponse;
import io.concordkv.proto.v1.HotSpot;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/// Estimates the hottest keys, prefixes and shards of one keyspace, in less than 1 MiB. Any thread
/// may call it.
///
/// It counts in windows of 3 seconds, and reports the present one and the last. After each 512
/// counted keys, a window takes half as many calls and gives them twice the weight.
final class HotKeySketch {
  private static final long WINDOW_NANOS = 3_000_000_000L;
  private static final int KEYS_PER_WEIGHT = 512;
  private static final int MAX_WEIGHT = 1 << 20;
  private static final int MAX_ROWS = 100;
  private static final int DEFAULT_ROWS = 20;
  private static final int PREFIX_NAMES = 2;

  /// The first calls after the start of a sketch must not appear as a huge rate.
  private static final double MIN_SECONDS = 0.5;

  private record Window(
      long startNanos, HotSpotTable keys, HotSpotTable prefixes, HotSpotTable shards) {
    static Window startingAt(long startNanos) {
      return new Window(startNanos, new HotSpotTable(), new HotSpotTable(), new HotSpotTable());
    }
  }

  private Window last;
  private Window present;
  private int counted;
  private volatile int weight = 1;

  HotKeySketch(long nanos) {
    last = Window.startingAt(nanos);
    present = Window.startingAt(nanos);
  }

  /// Decides whether to count a call. Returns its weight, or 0.
  int draw() {
    int now = weight;
    return ThreadLocalRandom.current().nextInt(now) == 0 ? now : 0;
  }

  /// @param shard the shard of the keys, or 0 for none
  /// @param bytes of the request and the response
  synchronized void add(long nanos, int drawn, List<TouchedKey> keys, long shard, long bytes) {
    advance(nanos);
    double part = (double) drawn * bytes / Math.max(1, keys.size());
    for (var touched : keys) {
      int writes = touched.write() ? drawn : 0;
      int reads = drawn - writes;
      var key = TouchedKey.shortCopy(touched.key());
      var spot = HotSpot.newBuilder().setKey(key).setRange(!touched.end().isEmpty());
      present.keys().add(spot.build(), reads, writes, part);
      present.prefixes().add(HotSpot.newBuilder().setKey(prefix(key)).build(), reads, writes, part);
      if (shard != 0) {
        present.shards().add(HotSpot.newBuilder().setShard(shard).build(), reads, writes, part);
      }
      if (++counted % KEYS_PER_WEIGHT == 0) {
        weight = Math.min(MAX_WEIGHT, weight * 2);
      }
    }
  }

  private void advance(long nanos) {
    long age = nanos - present.startNanos();
    if (age >= WINDOW_NANOS) {
      boolean adjacent = age < 2 * WINDOW_NANOS;
      long start = nanos - age % WINDOW_NANOS;
      last = adjacent ? present : Window.startingAt(start - WINDOW_NANOS);
      present = Window.startingAt(start);
      weight = Math.max(1, counted < KEYS_PER_WEIGHT / 2 ? weight / 16 : weight / 2);
      counted = 0;
    }
  }

  private static ByteString prefix(ByteString key) {
    int end = 0;
    for (int i = 0, names = 0; i < key.size() && names < PREFIX_NAMES; i++) {
      if (key.byteAt(i) == '/') {
        names += i > 0 ? 1 : 0;
        end = i + 1;
      }
    }
    return key.substring(0, end);
  }

  /// The part of this member, with as many rows as a response can have.
  synchronized HotKeysResponse read(long nanos, HotKeysRequest request) {
    advance(nanos);
    long millis = Math.max(0, nanos - last.startNanos()) / 1_000_000;
    double seconds = Math.max(MIN_SECONDS, millis / 1000.0);
    var order = request.getOrder();
    var parts =
        List.of(last, present).stream()
            .map(window ->
                HotKeysResponse.newBuilder()
                    .setDurationMillis((int) millis)
                    .addAllKeys(window.keys().rows(order, MAX_ROWS, seconds))
                    .addAllPrefixes(window.prefixes().rows(order, MAX_ROWS, seconds))
                    .addAllShards(window.shards().rows(order, MAX_ROWS, seconds))
                    .build())
            .toList();
    return sum(request.toBuilder().setLimit(MAX_ROWS).build(), parts).build();
  }

  static HotKeysResponse.Builder sum(HotKeysRequest request, Collection<HotKeysResponse> parts) {
    return HotKeysResponse.newBuilder()
        .setDurationMillis(
            parts.stream().mapToInt(HotKeysResponse::getDurationMillis).max().orElse(0))
        .addAllKeys(sum(request, parts, HotKeysResponse::getKeysList))
        .addAllPrefixes(sum(request, parts, HotKeysResponse::getPrefixesList))
        .addAllShards(sum(request, parts, HotKeysResponse::getShardsList));
  }

  private static List<HotSpot> sum(
      HotKeysRequest request,
      Collection<HotKeysResponse> parts,
      Function<HotKeysResponse, List<HotSpot>> list) {
    var table = new HotSpotTable();
    parts.forEach(part -> list.apply(part).forEach(table::add));
    long asked = Integer.toUnsignedLong(request.getLimit());
    return table.rows(
        request.getOrder(), asked == 0 ? DEFAULT_ROWS : (int) Math.min(asked, MAX_ROWS), 1);
  }
}
