package io.concordkv.client.internal.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WatchPositionTest {
  private static final WatchCreateRequest REQUEST = WatchCreateRequest.getDefaultInstance();

  private static Event event(long revision, int number) {
    return Event.newBuilder()
        .setKv(
            KeyValue.newBuilder()
                .setModRevision(revision)
                .setKey(ByteString.copyFromUtf8(revision + "/" + number)))
        .build();
  }

  private static WatchResponse message(boolean fragment, List<Event> events) {
    return WatchResponse.newBuilder().setFragment(fragment).addAllEvents(events).build();
  }

  private static WatchResponse.Builder notice(long revision) {
    return WatchResponse.newBuilder().setHeader(ResponseHeader.newBuilder().setRevision(revision));
  }

  @Test
  void a_watch_from_now_on_resumes_after_the_revision_of_its_creation() {
    var position = new WatchPosition(0);
    assertThat(position.known()).isFalse();
    assertThat(position.advance(notice(7).setCreated(true).build())).isNull();
    assertThat(position.resume(REQUEST).getStartRevision()).isEqualTo(8);
    assertThat(position.known()).isTrue();
    position.advance(notice(9).setCreated(true).build());
    assertThat(position.resume(REQUEST).getStartRevision()).isEqualTo(8);
  }

  @Test
  void only_a_new_progress_notification_advances_the_position() {
    var position = new WatchPosition(5);
    assertThat(position.advance(notice(5).build())).isEqualTo(notice(5).build());
    assertThat(position.revision()).isEqualTo(6);
    position.advance(notice(20).build());
    position.advance(notice(10).build());
    assertThat(position.resume(REQUEST).getStartRevision()).isEqualTo(21);
  }

  /// The server sends the history in messages of random size, and the connection breaks at random
  /// places.
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void every_event_is_delivered_once_despite_broken_connections(long seed) {
    var chance = new SplittableRandom(seed);
    for (int run = 0; run < 200; run++) {
      var history = new ArrayList<Event>();
      for (long revision = 2; revision < 12; revision++) {
        int events = chance.nextInt(1, 6);
        for (int i = 0; i < events; i++) {
          history.add(event(revision, i));
        }
      }
      assertThat(told(history, chance)).isEqualTo(history);
    }
  }

  private static List<Event> told(List<Event> history, SplittableRandom chance) {
    var position = new WatchPosition(2);
    var told = new ArrayList<Event>();
    while (true) {
      long start = position.resume(REQUEST).getStartRevision();
      var rest = history.stream().filter(event -> event.getKv().getModRevision() >= start).toList();
      int next = 0;
      while (next < rest.size() && chance.nextInt(6) != 0) {
        int end = Math.min(rest.size(), next + chance.nextInt(1, 5));
        boolean complete =
            end == rest.size()
                || rest.get(end).getKv().getModRevision()
                    != rest.get(end - 1).getKv().getModRevision();
        var fresh = position.advance(message(!complete, rest.subList(next, end)));
        if (fresh != null) {
          told.addAll(fresh.getEventsList());
        }
        next = end;
      }
      if (next == rest.size()) {
        return told;
      }
    }
  }
}
