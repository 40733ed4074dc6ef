package io.concordkv.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ChildProcessIT {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  @TempDir Path directory;

  private ChildProcess shell(String script) {
    return new ChildProcess(List.of("sh", "-c", script), directory.resolve("log"));
  }

  @Test
  void successive_processes_share_a_log_but_not_their_output() {
    try (var first = shell("echo first; exec cat")) {
      first.awaitOutput("first", LIMIT);
      assertThat(first.terminate(LIMIT)).isEqualTo(143);
      var second = shell("echo second >&2; exit 3");
      assertThat(second.awaitExit(LIMIT)).isEqualTo(3);
      assertThat(List.of(first.output(), second.output())).containsExactly("first", "second");
      assertThat(directory.resolve("log")).hasContent("first\nsecond\n");
    }
  }

  @Test
  void a_wait_fails_with_the_output_when_the_process_ends() {
    assertThatThrownBy(() -> shell("echo no disk").awaitOutput("ready", LIMIT))
        .hasMessage("the process ended before the output 'ready':\nno disk");
  }
}
