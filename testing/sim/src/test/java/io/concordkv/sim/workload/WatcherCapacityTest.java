package io.concordkv.sim.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.sim.violation.Violation;
import java.util.List;
import org.junit.jupiter.api.Test;

class WatcherCapacityTest {
  private final WatcherCapacity room = new WatcherCapacity("w", 1);

  private static WatchAnswer events(long watch, boolean fragment) {
    var pair = new KeyValue(Bytes.of("k"), 5, 5, 1, 0, Bytes.of("v"));
    var event = new Event(Event.Kind.PUT, pair, null);
    return new WatchAnswer(watch, 5, false, false, 0, "", fragment, List.of(event));
  }

  @Test
  void events_for_a_full_client_are_noticed() {
    room.take(events(1, false));
    assertThat(room.any()).isFalse();
    assertThatThrownBy(() -> room.take(events(1, false)))
        .isInstanceOf(Violation.class)
        .hasMessageContaining("I18 bounded");
  }

  @Test
  void a_fragmented_answer_is_completed_before_anything_else_is_sent() {
    room.take(events(1, true));
    room.take(events(1, true));
    room.take(events(1, false));
    assertThatThrownBy(() -> room.take(events(1, false))).isInstanceOf(Violation.class);
    room.set(1);
    room.take(events(1, true));
    assertThatThrownBy(() -> room.take(events(2, false))).isInstanceOf(Violation.class);
  }

  @Test
  void responses_without_events_need_no_buffer_space() {
    room.set(0);
    room.take(new WatchAnswer(1, 5, true, false, 0, "", false, List.of()));
  }
}
