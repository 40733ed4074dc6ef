package io.concordkv.transport.peer;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.stress.Stress;
import io.concordkv.transport.Frame;
import io.concordkv.transport.FrameCodec;
import io.concordkv.transport.Lane;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class SendQueueStressTest {
  private static final Frame FRAME = new Frame(Lane.DATA, 1, 1, Bytes.of("some"));

  @Test
  void the_queue_keeps_its_limit_and_delivers_each_frame_once() {
    Stress.modelCheck(() -> {
      var queue = shared(new SendQueue(1, 1 << 20));
      var entered = new AtomicInteger();
      Runnable offers = () -> entered.addAndGet(queue.offer(FRAME) ? 1 : 0);
      together(offers, offers);
      Check.that(entered.get() <= 1, "the queue has room for one frame");
      var batch = new ArrayList<Frame>();
      int bytes = queue.take(batch, 1 << 20);
      queue.gone(batch.size(), bytes);
      Check.that(batch.size() == entered.get(), "every accepted frame is delivered");
      Check.that(queue.offer(FRAME), "there is room again");
    });
  }

  @Test
  void the_queue_keeps_its_limit_of_bytes() {
    int each = FrameCodec.encodedBytes(FRAME);
    Stress.modelCheck(() -> {
      var queue = shared(new SendQueue(100, 2L * each - 1));
      var entered = new AtomicInteger();
      Runnable offers = () -> entered.addAndGet(queue.offer(FRAME) ? 1 : 0);
      together(offers, offers);
      Check.that(entered.get() <= 1, "two frames exceed the limit");
    });
  }

  @Test
  void frames_offered_during_a_delivery_are_counted() {
    Stress.modelCheck(() -> {
      var queue = shared(new SendQueue(2, 1 << 20));
      var offered = new AtomicInteger();
      Check.that(queue.offer(FRAME), "the queue is empty");
      together(
          () -> {
            var batch = new ArrayList<Frame>();
            int bytes = queue.take(batch, 1 << 20);
            queue.gone(batch.size(), bytes);
          },
          () -> offered.addAndGet(queue.offer(FRAME) ? 1 : 0));
      queue.clear();
      Check.that(offered.get() == 1, "the queue had room");
      Check.that(queue.offer(FRAME), "the queue is empty again");
      Check.that(queue.offer(FRAME), "the queue has room for two frames");
      Check.that(!queue.offer(FRAME), "the queue is full");
    });
  }
}
