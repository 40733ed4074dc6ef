package io.concordkv.client.internal.watch;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.WatchPosition;
import io.concordkv.proto.v1.WatchRangeRequest;
import java.util.List;
import java.util.TreeMap;

/// The position of a watch over the shards of a keyspace: how far it has come in each of them.
public final class ShardCursor {
  /// By the first bucket or key of the shard.
  private final TreeMap<ByteString, WatchPosition> positions =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());

  public ShardCursor(List<WatchPosition> start) {
    advance(start);
  }

  /// Whether the watch has begun. Before that, it begins with the next change.
  public boolean known() {
    return !positions.isEmpty();
  }

  /// Each new position replaces the earlier one of its shard.
  public void advance(List<WatchPosition> next) {
    next.forEach(each -> positions.put(each.getFrom(), each));
  }

  public List<WatchPosition> positions() {
    return List.copyOf(positions.values());
  }

  /// Returns the request that continues the watch on a new connection.
  public WatchRangeRequest resume(WatchRangeRequest request) {
    return request.toBuilder().clearCursor().addAllCursor(positions.values()).build();
  }

  /// Returns the request that continues a watch of etcd's API on a new connection.
  public WatchRangeRequest resume(WatchCreateRequest request) {
    var range = KeyRange.newBuilder().setKey(request.getKey()).setRangeEnd(request.getRangeEnd());
    return resume(
        WatchRangeRequest.newBuilder().setRange(range).setPrevKv(request.getPrevKv()).build());
  }

  /// Applies the filters of `request`, which a watch over shards lacks.
  public static WatchResponse filter(WatchCreateRequest request, WatchResponse message) {
    var events =
        message.getEventsList().stream()
            .filter(event ->
                !request
                    .getFiltersList()
                    .contains(
                        event.getType() == Event.EventType.PUT
                            ? WatchCreateRequest.FilterType.NOPUT
                            : WatchCreateRequest.FilterType.NODELETE));
    return WatchResponse.newBuilder().addAllEvents(events.toList()).build();
  }
}
