package io.concordkv.embedded.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.files.OtherProcess;
import io.concordkv.storage.engine.KeyRange;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A process exits after `main`, even if it has not closed its store, and loses no acknowledged
/// write.
final class ShutdownFlushIT {
  /// The timeout for a process that does not exit.
  private static final int HANGS_AFTER_MINUTES = 3;

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"lsm, interval", "jsonfile, grouped"})
  void a_program_ends_without_closing_its_store(String engine, String durability) throws Exception {
    checkExit(engine, durability);
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"lsm, every", "lsm, grouped", "bplustree, interval", "array, interval"})
  void a_program_ends_with_other_engines_and_durabilities(String engine, String durability)
      throws Exception {
    checkExit(engine, durability);
  }

  private void checkExit(String engine, String durability) throws Exception {
    var process =
        OtherProcess.java(ExitingProgram.class, directory.toString(), engine, durability)
            .redirectOutput(Redirect.DISCARD)
            .redirectError(Redirect.INHERIT)
            .start();
    try {
      assertThat(process.waitFor(HANGS_AFTER_MINUTES, TimeUnit.MINUTES)).as("it ends").isTrue();
      assertThat(process.exitValue()).isZero();
    } finally {
      process.destroyForcibly().onExit().join();
    }
    try (var db = ConcordDb.open(directory, ExitingProgram.options(engine, durability))) {
      assertThat(db.count(KeyRange.ALL)).isEqualTo(10);
      for (int i = ExitingProgram.WRITES - 10; i < ExitingProgram.WRITES; i++) {
        assertThat(db.get(ExitingProgram.key(i))).isEqualTo(ExitingProgram.value(i));
      }
    }
  }
}
