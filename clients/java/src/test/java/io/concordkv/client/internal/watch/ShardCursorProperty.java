package io.concordkv.client.internal.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.client.Seeds;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest.FilterType;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.v1.WatchPosition;
import io.concordkv.proto.v1.WatchRangeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// A cursor has the latest position of each shard, in the order of the shards.
final class ShardCursorProperty {
  /// The first buckets of the shards. The last two are negative as signed bytes.
  private static final List<ByteString> STARTS =
      List.of(
          ByteString.EMPTY,
          ByteString.copyFrom(new byte[] {64}),
          ByteString.copyFrom(new byte[] {-128}),
          ByteString.copyFrom(new byte[] {-128, 1}));

  @Test
  void a_resumed_watch_has_the_latest_positions_and_none_of_the_first_request() {
    var first =
        WatchRangeRequest.newBuilder().addCursor(WatchPosition.getDefaultInstance()).build();
    for (int seed : Seeds.upTo(50)) {
      var random = new SplittableRandom(seed);
      var cursor = new ShardCursor(List.of());
      var model = new TreeMap<Integer, WatchPosition>();
      for (int step = 0; step < 20; step++) {
        var next = new ArrayList<WatchPosition>();
        for (int left = random.nextInt(3); left > 0; left--) {
          int shard = random.nextInt(STARTS.size());
          var position =
              WatchPosition.newBuilder()
                  .setFrom(STARTS.get(shard))
                  .setRevision(random.nextInt(4))
                  .build();
          next.add(position);
          model.put(shard, position);
        }
        cursor.advance(next);

        assertThat(cursor.known()).isEqualTo(!model.isEmpty());
        assertThat(cursor.resume(first).getCursorList())
            .as("seed %d, step %d", seed, step)
            .containsExactlyElementsOf(model.values())
            .isEqualTo(cursor.positions());
      }
    }
  }

  @Test
  void a_filter_removes_only_the_events_of_its_type() {
    var put = Event.newBuilder().setType(Event.EventType.PUT).build();
    var delete = Event.newBuilder().setType(Event.EventType.DELETE).build();
    var message = WatchResponse.newBuilder().addEvents(put).addEvents(delete).build();
    var noPut = WatchCreateRequest.newBuilder().addFilters(FilterType.NOPUT).build();
    var noDelete = WatchCreateRequest.newBuilder().addFilters(FilterType.NODELETE).build();

    assertThat(ShardCursor.filter(noPut, message).getEventsList()).containsExactly(delete);
    assertThat(ShardCursor.filter(noDelete, message).getEventsList()).containsExactly(put);
  }
}
