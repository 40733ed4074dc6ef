package io.concordkv.edge.clients;

import io.concordkv.node.api.Caller;
import io.concordkv.node.api.WatchHandle;
import io.grpc.ServerCall;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The watch streams that the replicas of this member serve. Each watch of any service ends in one
/// of them. Any thread may call it.
public final class OpenWatches {
  private final AtomicLong numbers = OpenClients.numbers();
  private final NavigableMap<Long, Stream> streams = new ConcurrentSkipListMap<>();

  /// One stream.
  ///
  /// @param place the name of its keyspace or shard
  public record Stream(
      long number, String place, ServerCall<?, ?> call, Caller sender, WatchHandle handle) {}

  /// Lists a stream until [#remove].
  public Stream add(String place, ServerCall<?, ?> call, Caller sender, WatchHandle handle) {
    var stream = new Stream(numbers.incrementAndGet(), place, call, sender, handle);
    streams.put(stream.number, stream);
    return stream;
  }

  public void remove(Stream stream) {
    streams.remove(stream.number);
  }

  public @Nullable Stream find(long number) {
    return streams.get(number);
  }

  /// A live view of the streams with numbers from `first` to `last`, in this order.
  public Iterable<Stream> between(long first, long last) {
    return streams.subMap(first, true, last, true).values();
  }

  /// The number of the latest stream.
  public long newest() {
    return numbers.get();
  }
}
