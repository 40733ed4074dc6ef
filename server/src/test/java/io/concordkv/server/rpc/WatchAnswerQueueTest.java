package io.concordkv.server.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.node.api.Header;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

final class WatchAnswerQueueTest {
  private static final Header HEADER = new Header(1, 2, 3, 4);

  private static WatchAnswer answer(long id, int events) {
    var pair = new KeyValue(Bytes.of("key"), 0, 5, 0, 0, Bytes.EMPTY);
    var all = Collections.nCopies(events, new Event(Event.Kind.DELETE, pair, null));
    return new WatchAnswer(id, 5, false, false, 0, "", false, all);
  }

  @Test
  void answers_wait_for_a_large_one_that_another_thread_encodes() throws InterruptedException {
    var encoding = new CountDownLatch(1);
    var emptied = new CountDownLatch(1);
    var sent = Collections.synchronizedList(new ArrayList<Long>());
    var queue =
        new WatchAnswerQueue(
            (_, answer, _) -> {
              if (answer.watchId() == 2) {
                await(encoding);
              }
              sent.add(answer.watchId());
            },
            emptied::countDown);

    queue.add(HEADER, answer(1, 1));
    assertThat(queue.isEmpty()).isTrue();
    queue.add(HEADER, answer(2, 2000));
    queue.add(HEADER, answer(3, 0));
    assertThat(queue.isEmpty()).as("takes no events meanwhile").isFalse();
    assertThat(sent).containsExactly(1L);

    encoding.countDown();
    emptied.await();
    assertThat(sent).isEqualTo(List.of(1L, 2L, 3L));
    assertThat(queue.isEmpty()).isTrue();
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
