package io.concordkv.cli.shadow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SnapshotLimitsTest {
  @Test
  void the_pause_doubles_up_to_five_minutes_until_a_reset() {
    var backoff = new SnapshotBackoff();
    assertThat(backoff.remaining(-1)).isZero();
    for (long seconds : List.of(5, 10, 20, 40, 80, 160, 300, 300)) {
      backoff.attempted(0);
      assertThat(backoff.remaining(TimeUnit.SECONDS.toNanos(1))).hasSeconds(seconds - 1);
    }
    assertThat(backoff.remaining(TimeUnit.HOURS.toNanos(1))).isZero();
    backoff.reset();
    assertThat(backoff.remaining(0)).isZero();
  }

  @Test
  void a_snapshot_must_fit_into_the_work_directory(@TempDir Path directory) {
    EtcdSnapshot.requireSpace(directory, 1);
    assertThatThrownBy(() -> EtcdSnapshot.requireSpace(directory, 1L << 60))
        .hasMessageContaining("--work-dir");
    assertThatThrownBy(() -> EtcdSnapshot.requireSpace(directory.resolve("missing"), 1))
        .hasMessageContaining("cannot keep a file");
  }
}
