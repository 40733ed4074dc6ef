package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.ServerUnderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The audit log of a server process.
final class AuditIT {
  @TempDir Path directory;

  @Test
  void writes_are_logged_and_the_chain_survives_a_kill() throws IOException {
    var log = directory.resolve("audit");
    try (var cluster = TestCluster.start("audit", 1, "--audit-log-dir=" + log);
        var client = cluster.client(TestCluster.READY)) {
      client.kv().put("audited-key", "hidden-value");
      client.kv().get("audited-key");
      Eventually.holds(
          "the entry is written",
          TestCluster.READY,
          () -> text(log).contains("\"keys\":[{\"key\":\"audited-key\"}]"));
      assertThat(text(log))
          .contains("\"rpc\":\"KV/Put\"")
          .contains("\"decision\":\"permitted\",\"revision\":2")
          .contains("\"address\":\"127.0.0.1:")
          .doesNotContain("hidden")
          .doesNotContain("KV/Range");
      client.kv().add("audited-sum", 1);
      Eventually.holds(
          "the add is written",
          TestCluster.READY,
          () ->
              text(log)
                  .lines()
                  .anyMatch(line -> line.contains("Store/Commit") && line.contains("audited-sum")));
      cluster.kill(0);
      cluster.restart(0);
      cluster.server(0).awaitReady(TestCluster.READY);
      client.kv().put("second", "1");
      var verified = ServerUnderTest.run("audit", "verify", log.toString());
      assertThat(verified.succeeded()).contains("entries 1 to").contains("are unchanged");
      assertThat(verified.err()).contains("without a key").doesNotContain("deleted");
    }
    Path first;
    try (var files = Files.list(log)) {
      first = files.sorted().findFirst().orElseThrow();
      Files.writeString(first, Files.readString(first).replace("audited-key", "another-key"));
    }
    var changed = ServerUnderTest.run("audit", "verify", log.toString());
    assertThat(changed.exit()).isEqualTo(3);
    assertThat(changed.err()).contains("line 2 of").contains("was changed");
    Files.delete(first);
    assertThat(ServerUnderTest.run("audit", "verify", log.toString()).err())
        .contains("are deleted, and were not checked");
  }

  private static String text(Path log) {
    try (var files = Files.list(log)) {
      var text = new StringBuilder();
      for (var file : files.sorted().toList()) {
        text.append(Files.readString(file));
      }
      return text.toString();
    } catch (IOException notYet) {
      return "";
    }
  }
}
