package io.concordkv.embedded.access;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Check;
import io.concordkv.embedded.StoppedException;
import io.concordkv.stress.KeptLoop;
import io.concordkv.stress.Stress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class LoopCallsStressTest {
  private static void askInVain(LoopCalls calls, KeptLoop loop) {
    try {
      CompletableFuture<Boolean> none = new CompletableFuture<>();
      Boolean _ = calls.call(loop, answer -> none.complete(true));
      throw new AssertionError("the call returned without an answer");
    } catch (StoppedException expected) {
      // The store has stopped.
    }
  }

  @Test
  void a_stopped_store_ends_all_calls() {
    Stress.modelCheck(() -> {
      var calls = shared(new LoopCalls());
      var loop = shared(new KeptLoop());
      together(() -> askInVain(calls, loop), () -> calls.stop(StoppedException.closed()));
    });
  }

  @Test
  void a_caller_gets_the_answer_or_the_stop() {
    Stress.modelCheck(() -> {
      var calls = shared(new LoopCalls());
      var loop = shared(new KeptLoop());
      together(
          () -> {
            Integer answer = calls.call(loop, each -> each.complete(7));
            Check.that(answer == 7, "the call returns the result of the task");
          },
          () -> {
            while (!loop.runOne()) {
              Thread.onSpinWait();
            }
          });
    });
  }

  @Test
  void the_first_reason_for_the_stop_is_kept() {
    var broken = StoppedException.failed(new Error("a disk"));
    var ended = StoppedException.closed();
    Stress.modelCheck(() -> {
      var calls = shared(new LoopCalls());
      var first = new AtomicReference<@Nullable StoppedException>();
      var second = new AtomicReference<@Nullable StoppedException>();
      together(
          () -> {
            calls.stop(broken);
            first.set(reason(calls));
          },
          () -> {
            calls.stop(ended);
            second.set(reason(calls));
          });
      Check.that(first.get() == second.get(), "all callers get the same reason");
      Check.that(first.get() == reason(calls), "the reason does not change");
    });
  }

  private static @Nullable StoppedException reason(LoopCalls calls) {
    try {
      calls.ensureRunning();
      return null;
    } catch (StoppedException why) {
      return why;
    }
  }
}
