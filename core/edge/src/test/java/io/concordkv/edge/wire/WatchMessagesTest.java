package io.concordkv.edge.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.watch.SharedEvents;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import java.util.List;
import org.junit.jupiter.api.Test;

final class WatchMessagesTest {
  private static final ResponseHeader HEADER = ResponseHeader.newBuilder().setRevision(6).build();
  private static final KeyValue PAIR = new KeyValue(Bytes.of("k"), 2, 5, 2, 9, Bytes.of("v"));
  private static final KeyValue DELETED = new KeyValue(Bytes.of("k"), 0, 6, 0, 0, Bytes.EMPTY);

  private final SharedEvents events =
      new SharedEvents(
          List.of(
              new Event(Event.Kind.PUT, PAIR, null), new Event(Event.Kind.DELETE, DELETED, PAIR)));

  private WatchAnswer answer(long watchId) {
    return new WatchAnswer(watchId, 6, false, false, 0, "", false, events);
  }

  @Test
  void shared_events_have_the_bytes_of_a_plain_response() {
    assertThat(WatchMessages.encodedAnswer(HEADER, answer(7)).toByteArray())
        .isEqualTo(WatchMessages.answer(HEADER, answer(7)).toByteArray());
  }

  @Test
  void shared_events_are_encoded_once() {
    var first = WatchMessages.encodedAnswer(HEADER, answer(1)).getUnknownFields();
    var second = WatchMessages.encodedAnswer(HEADER, answer(2)).getUnknownFields();

    assertThat(first.getSerializedSize()).isPositive();
    assertThat(second).isSameAs(first);
  }
}
