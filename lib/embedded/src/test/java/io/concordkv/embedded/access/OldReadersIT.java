package io.concordkv.embedded.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.embedded.files.OtherProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Old readers cannot fill the heap, and the store recovers when they close.
final class OldReadersIT {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "lsm, 0",
    "bplustree, 0",
    "jsonfile, 0",
    "array, 0",
    "bplustree-memory, 0",
    "hash, 0",
    "hash, 72",
    "redblack, 0",
    "skiplist, 0"
  })
  void snapshots_and_then_writes_are_refused_until_old_readers_close(
      String engine, int otherMegabytes) throws Exception {
    var program =
        OtherProcess.java(
            OldReadersProgram.class, directory.toString(), engine, "" + otherMegabytes);
    var heap = otherMegabytes == 0 ? "-Xmx64m" : "-Xmx128m";
    program.command().addAll(1, List.of(heap, "-XX:+ExitOnOutOfMemoryError"));
    var process = program.redirectErrorStream(true).start();
    try (var output = process.inputReader()) {
      var lines = output.lines().toList();
      assertThat(process.waitFor()).as("%s", lines).isZero();
      var errors = lines.stream().filter(line -> line.startsWith("MEMORY_LIMIT")).toList();
      assertThat(errors).hasSize(4);
      assertThat(errors.getFirst())
          .contains(
              "new snapshots",
              "a snapshot of commit %d, opened by the thread 'main'"
                  .formatted(10 + 10 * otherMegabytes));
      assertThat(errors.getLast()).contains("new writes", "a cursor of commit ");
      assertThat(lines).endsWith("works again");
    } finally {
      process.destroyForcibly().onExit().join();
    }
  }
}
