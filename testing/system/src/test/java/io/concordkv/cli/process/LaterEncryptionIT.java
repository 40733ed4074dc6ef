package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.cipher.KeyUsage;
import io.concordkv.base.real.RealEnv;
import io.concordkv.cli.cluster.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A member that gets encryption keys at a restart removes its plaintext by itself.
final class LaterEncryptionIT {
  @Test
  void old_files_are_encrypted_and_an_imported_database_is_deleted(@TempDir Path directory)
      throws Exception {
    var keys = Files.writeString(directory.resolve("keys"), "k1 " + "1f".repeat(32));
    try (var cluster = TestCluster.in(directory, 1).withProcesses().found()) {
      cluster.ok("put k hidden");
      cluster.ok("defrag");
      cluster.kill(0);
      var data = cluster.dataDirectory(0);
      var imported = Files.createDirectories(data.resolve("member/snap")).resolve("db.imported");
      Files.writeString(imported, "hidden");

      cluster.settings(0, "--encryption-key-file=" + keys);
      cluster.restart(0);
      cluster.server(0).awaitReady(TestCluster.READY);
      var raw = RealEnv.rawFilesIn(data);
      cluster
          .server(0)
          .await(
              "no file is plain",
              TestCluster.READY,
              () -> !KeyUsage.of(raw, "", List.of("lock")).containsKey(KeyUsage.PLAIN));
      assertThat(imported).doesNotExist();
      assertThat(cluster.ok("get k")).contains("hidden");
    }
  }
}
