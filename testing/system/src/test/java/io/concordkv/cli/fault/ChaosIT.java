package io.concordkv.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.sim.chaos.ChaosSeries;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A short run of `make chaos`.
@Tag("long")
final class ChaosIT {
  @Test
  void processes_stay_consistent_under_faults() {
    var chaos =
        new ChaosSeries(Path.of("target", "chaos"), ServerUnderTest.command(List.of("server")));

    var report = chaos.run(1, Duration.ofSeconds(15));

    System.out.println(report);
    assertThat(report.acknowledged()).isPositive();
    assertThat(report.calls()).isPositive();
    assertThat(report.trouble()).isNotEmpty();
    assertThat(report.undecided()).isFalse();
  }
}
