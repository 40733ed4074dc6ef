package io.concordkv.plugin.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.plugin.host.PluginException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PluginThreadsTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  private final PluginThreads threads = new PluginThreads("sample", 1);
  private final CountDownLatch started = new CountDownLatch(1);

  private boolean hang() throws InterruptedException {
    started.countDown();
    new CountDownLatch(1).await();
    return true;
  }

  @Test
  void a_call_that_hangs_times_out_and_frees_its_thread() {
    assertThatThrownBy(threads.call(Duration.ofMillis(50), this::hang)::join)
        .hasCauseInstanceOf(PluginException.class)
        .hasMessageContaining("no response within 50 ms");
    assertThat(threads.call(LONG, () -> "next").join()).isEqualTo("next");
  }

  @Test
  void waiting_calls_have_a_limit_and_continue_after_a_cancellation() throws InterruptedException {
    var hanging = threads.call(LONG, this::hang);
    started.await();
    var waiting = Stream.generate(() -> threads.call(LONG, () -> "waited")).limit(4096).toList();
    assertThatThrownBy(threads.call(LONG, () -> "one more")::join)
        .hasMessageContaining("too many calls");

    hanging.cancel(true);

    assertThat(waiting.getLast().join()).isEqualTo("waited");
  }
}
