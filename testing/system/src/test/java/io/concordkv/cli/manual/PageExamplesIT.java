package io.concordkv.cli.manual;

import io.concordkv.cli.programs.InstalledProgram;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Each command of the worked examples prints what its page says.
@Tag("long")
final class PageExamplesIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void the_examples_of_sharding_work() throws IOException {
    try (var terminal = new ReaderTerminal(directory)) {
      terminal.startCluster(3);
      terminal.follow("concepts/sharding.md");
    }
  }

  @Test
  void the_rehearsal_of_a_shadow_works() throws IOException {
    var etcd = InstalledProgram.assume("etcd", "etcd-server");
    try (var terminal = new ReaderTerminal(directory)) {
      terminal.expect("ETCD='" + etcd + "'", "");
      terminal.startCluster(1);
      terminal.follow("operate/drills.md", "## Migrate from etcd");
    }
  }
}
