package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class InterruptedRestoreIT {
  @TempDir Path directory;

  @Test
  void the_same_command_continues_its_state_also_with_a_value_above_the_limit() throws IOException {
    var repository = directory.resolve("backups");
    var large = "x".repeat(3_000_000);
    try (var old = new SingleMember(directory.resolve("old"), "--max-request-bytes=4000000");
        var fresh = new SingleMember(directory.resolve("new"))) {
      old.client.kv().put("k", large);
      old.ok("backup save --yes", repository);
      Path data;
      try (var files = Files.walk(repository)) {
        data =
            files
                .filter(file -> file.getFileName().toString().startsWith("data-"))
                .findAny()
                .orElseThrow();
      }
      // A link to itself is a failure of the target, and no damage.
      var aside = Files.move(data, directory.resolve("aside"));
      Files.createSymbolicLink(data, data);
      var restore = "backup restore --keyspace=default --as=copy";
      assertThat(fresh.refused(restore, repository)).contains("Restoring the state as of");
      Files.move(aside, data, StandardCopyOption.REPLACE_EXISTING);
      old.ok("put k newer");
      old.ok("backup save", repository);

      for (var text :
          List.of(
              fresh.run("backup status").out(),
              fresh.run("doctor").out(),
              fresh.refused(restore + "-2", repository))) {
        assertThat(text.replaceAll("\\s+", " ")).contains("the restore of copy as of", "--cancel");
      }
      var repeated = fresh.run(restore, repository);
      assertThat(repeated.err()).contains("Continuing");
      assertThat(repeated.succeeded()).startsWith("Restored");
      assertThat(fresh.value("copy", "k").equals(large)).isTrue();
      assertThat(fresh.run("backup status").out()).doesNotContain("Unfinished");
    }
  }
}
