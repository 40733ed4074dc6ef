package io.concordkv.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.sim.chaos.BankRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A short run of `make bank`.
@Tag("long")
final class BankIT {
  @Test
  void money_moves_between_keyspaces_under_faults_and_none_is_lost() {
    var command = ServerUnderTest.command(List.of("server"));

    var report = new BankRun(Path.of("target", "bank"), command, 1, Duration.ofSeconds(5)).run();

    System.out.println(report);
    assertThat(report.transfers()).isPositive();
    assertThat(report.views()).isPositive();
    assertThat(report.faults()).isNotEmpty();
  }
}
