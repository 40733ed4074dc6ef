package io.concordkv.embedded.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.embedded.files.OtherProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Old readers cannot fill the heap, and the store recovers when they close.
final class OldReadersIT {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree"})
  void snapshots_and_then_writes_are_refused_until_old_readers_close(String engine)
      throws Exception {
    var program = OtherProcess.java(OldReadersProgram.class, directory.toString(), engine);
    program.command().addAll(1, List.of("-Xmx64m", "-XX:+ExitOnOutOfMemoryError"));
    var process = program.redirectErrorStream(true).start();
    try (var output = process.inputReader()) {
      var lines = output.lines().toList();
      assertThat(process.waitFor()).as("%s", lines).isZero();
      var errors = lines.stream().filter(line -> line.startsWith("MEMORY_LIMIT")).toList();
      assertThat(errors).hasSize(4);
      assertThat(errors.getFirst())
          .contains("new snapshots", "a snapshot of commit 10, opened by the thread 'main'");
      assertThat(errors.getLast()).contains("new writes", "a cursor of commit ");
      assertThat(lines).endsWith("works again");
    } finally {
      process.destroyForcibly().onExit().join();
    }
  }
}
