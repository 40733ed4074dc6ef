package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A server with encrypted files, and the commands that read them.
final class EncryptionIT {
  @TempDir Path directory;

  @Test
  void a_server_leaves_no_plain_data_and_names_a_missing_key() throws IOException {
    check(List.of());
  }

  @Tag("long")
  @Test
  void all_parts_of_an_encrypted_directory_can_be_dumped() throws IOException {
    check(List.of("manifest", "snapshot", "sst"));
  }

  /// @param parts what is dumped besides the log
  private void check(List<String> parts) throws IOException {
    var keys = directory.resolve("keys");
    Files.writeString(
        keys, LocalCommand.printing(EncryptionCommand::run, "new-key", "first").succeeded());
    try (var cluster = TestCluster.start("encryption", 1, "--encryption-key-file=" + keys);
        var client = cluster.client(TestCluster.READY)) {
      for (int i = 0; i < 100; i++) {
        client.kv().put("hidden-key-" + i, "hidden-value-" + i);
      }
      var at = "--endpoints=" + cluster.endpoint(0).text();
      assertThat(LocalCommand.run(at, "snapshot", "save", "full", "--at-member").succeeded())
          .contains("saved");
      var data = cluster.dataDirectory(0);
      assertNothingIsRevealed(data);
      var file = keys.resolveSibling("saved.db");
      assertThat(LocalCommand.run(at, "snapshot", "save", file.toString()).err())
          .contains("--plain");
      assertThat(file).doesNotExist();
      // This is the request of etcdctl.
      assertThatThrownBy(() -> client.maintenance().snapshot(cluster.endpoint(0)).close())
          .hasMessageContaining("concord snapshot save FILE --plain");
      LocalCommand.run(at, "snapshot", "save", file.toString(), "--plain").succeeded();
      assertThat(file).isNotEmptyFile();
      cluster.kill(0);

      var environment = Map.of("CONCORD_ENCRYPTION_KEY_FILE", keys.toString());
      var dump = ServerUnderTest.command(List.of("dump", "wal", data.toString(), "--committed"));
      assertThat(Ran.program(environment, "", dump).succeeded()).contains("hidden-key-7");
      var refused = Ran.program(Map.of(), "", dump);
      assertThat(refused.exit()).isNotZero();
      assertThat(refused.err()).contains("encrypted").contains("CONCORD_ENCRYPTION_KEY_FILE");
      var start = ServerUnderTest.run("server", "--data-dir=" + data);
      assertThat(start.exit()).isNotZero();
      assertThat(start.out() + start.err()).contains("is encrypted, and no key is given");
      var status =
          LocalCommand.printing(EncryptionCommand::run, "status", data.toString()).succeeded();
      assertThat(status).contains("first").doesNotContain("not encrypted");

      for (var part : parts) {
        var command = ServerUnderTest.command(List.of("dump", part, data.toString()));
        assertThat(Ran.program(environment, "", command).succeeded()).as(part).isNotEmpty();
      }

      cluster.settings(0, "--force-new-cluster");
      cluster.restart(0);
      cluster.server(0).awaitReady(TestCluster.READY);
      assertThat(cluster.server(0).output()).contains("made this member the only one");
      assertThat(client.kv().get("hidden-key-7")).isPresent();
      assertNothingIsRevealed(data);

      cluster.kill(0);
      var decrypt = ServerUnderTest.command(List.of("encryption", "decrypt", data.toString()));
      assertThat(Ran.program(environment, "", decrypt).succeeded()).contains("files decrypted");
      assertThat(LocalCommand.run("dump", "wal", data.toString(), "--committed").succeeded())
          .contains("hidden-key-7");
    }
  }

  private static void assertNothingIsRevealed(Path data) throws IOException {
    try (var files = Files.walk(data)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        assertThat(Files.readString(file, StandardCharsets.ISO_8859_1).contains("hidden"))
            .as(file.toString())
            .isFalse();
      }
    }
  }
}
