package io.concordkv.edge.call;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Check;
import io.concordkv.stress.Stress;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class OpenStreamsStressTest {
  private static final class Watched implements OpenStreams.Stream {
    final AtomicInteger ends = new AtomicInteger();

    @Override
    public boolean needsLeader() {
      return false;
    }

    @Override
    public void end(Status why) {
      ends.incrementAndGet();
    }
  }

  @Test
  void a_call_that_starts_during_the_stop_ends() {
    Stress.modelCheck(() -> {
      var streams = shared(new OpenStreams(new LeaderRule(_ -> {})));
      var late = new Watched();
      together(() -> streams.add(late), streams::stop);
      Check.that(late.ends.get() > 0, "no stream stays open");
    });
  }
}
