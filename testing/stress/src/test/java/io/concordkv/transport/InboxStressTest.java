package io.concordkv.transport;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.stress.KeptLoop;
import io.concordkv.stress.Stress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class InboxStressTest {
  private static void add(Inbox inbox, Lane lane, int kind) {
    inbox.add(7, lane, List.of(new Frame(lane, 1, kind, Bytes.EMPTY)), () -> {});
  }

  @Test
  void every_message_is_delivered_once_and_in_the_order_of_its_lane() {
    Stress.modelCheck(() -> {
      var loop = shared(new KeptLoop());
      var inbox = shared(new Inbox(loop));
      var got = shared(new ArrayList<Integer>());
      inbox.onFrame((_, frame) -> got.add(frame.kind()));
      together(
          () -> {
            var _ = loop.runOne();
            var _ = loop.runOne();
          },
          () -> {
            add(inbox, Lane.DATA, 1);
            add(inbox, Lane.DATA, 2);
          },
          () -> add(inbox, Lane.CONTROL, 3));
      loop.runAll();
      Check.that(got.size() == 3 && got.contains(3), "each message is delivered once");
      Check.that(got.indexOf(1) < got.indexOf(2), "a lane keeps its order");
    });
  }
}
