package io.concordkv.cli.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class LogOutputTest {
  private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();

  private static LogOutput open(LogOutput.Target target) {
    return LogOutput.open(target, count -> ("dropped " + count).getBytes(UTF_8));
  }

  @Test
  void a_blocked_output_drops_lines_and_states_their_number_later() throws InterruptedException {
    var blocked = new CompletableFuture<Boolean>();
    var unblocked = new CompletableFuture<Boolean>();
    var output =
        open(line -> {
          blocked.complete(true);
          unblocked.join();
          lines.add(new String(line, UTF_8).trim());
        });
    output.write("first".getBytes(UTF_8));
    blocked.join();
    for (int i = 0; i < 7; i++) {
      output.write(new byte[LogOutput.MAX_BYTES / 2]);
    }
    output.flush();
    assertThat(lines).isEmpty();

    unblocked.complete(true);
    for (var expected : new String[] {"first", "", "", "dropped 5"}) {
      assertThat(lines.take()).isEqualTo(expected);
    }
    output.close();
  }

  @Test
  void lines_whose_write_has_failed_are_counted() throws InterruptedException {
    var output =
        open(line -> {
          if (line.length == 0) {
            throw new IOException("No space left on device");
          }
          lines.add(new String(line, UTF_8));
        });
    output.write(new byte[0]);
    output.write(new byte[0]);
    output.write("next".getBytes(UTF_8));

    assertThat(lines.take()).isEqualTo("next");
    assertThat(lines.take()).isEqualTo("dropped 2");
    output.close();
  }

  @Test
  void a_flush_waits_for_a_slow_output() {
    var flushing = new CompletableFuture<Thread>();
    var output =
        open(line -> {
          while (flushing.join().getState() == Thread.State.RUNNABLE) {
            Thread.onSpinWait();
          }
          lines.add(new String(line, UTF_8));
        });
    output.write("last".getBytes(UTF_8));
    flushing.complete(Thread.currentThread());
    output.close();

    assertThat(lines).containsExactly("last");
  }
}
