package io.concordkv.inspection.load;

import com.google.protobuf.Message;
import io.concordkv.proto.v1.SlowRequest;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The last 256 slow requests of a member. Any thread may call it.
final class SlowRequestRing {
  private static final int KEPT = 256;
  private static final int MAX_ROWS = 1000;

  private record Entry(long keyspace, SlowRequest request) {}

  private final ArrayDeque<Entry> entries = new ArrayDeque<>();

  /// @param keyspace its id: a later keyspace with the same name must not see these keys
  /// @param message the request, if its keys may appear
  void add(long keyspace, SlowRequest.Builder request, @Nullable Message message) {
    var keys = message == null ? List.<TouchedKey>of() : TouchedKey.of(message, true);
    if (!keys.isEmpty()) {
      request
          .setKey(TouchedKey.shortCopy(keys.getFirst().key()))
          .setRangeEnd(TouchedKey.shortCopy(keys.getFirst().end()))
          .setKeyCount(keys.size());
    }
    synchronized (this) {
      if (entries.size() == KEPT) {
        entries.removeFirst();
      }
      entries.addLast(new Entry(keyspace, request.build()));
    }
  }

  /// The requests to a keyspace, oldest first.
  synchronized List<SlowRequest> read(long keyspace) {
    return entries.stream()
        .filter(each -> each.keyspace() == keyspace)
        .map(Entry::request)
        .toList();
  }

  /// The newest requests first.
  ///
  /// @param limit the unsigned number of requests, or 0 for the maximum
  static List<SlowRequest> newest(Stream<SlowRequest> requests, int limit) {
    return requests
        .sorted(Comparator.comparingLong(SlowRequest::getTimeMillis).reversed())
        .limit(limit <= 0 ? MAX_ROWS : Math.min(limit, MAX_ROWS))
        .toList();
  }
}
