package io.concordkv.cli.training;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.outcome.ExitCode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TrainingLoadTest {
  @Test
  void missing_certificates_fail_the_load(@TempDir Path empty) {
    assertThat(TrainingLoad.run(List.of("https://127.0.0.1:1"), empty.toString()))
        .isEqualTo(ExitCode.BAD_CONNECTION.number());
  }
}
