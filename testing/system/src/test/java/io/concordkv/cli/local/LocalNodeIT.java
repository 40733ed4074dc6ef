package io.concordkv.cli.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

final class LocalNodeIT {
  /// The parent never asks for the exit code of its child, as some first processes of containers.
  @Test
  @EnabledOnOs(OS.LINUX)
  void a_node_has_stopped_although_its_parent_ignores_that() throws IOException {
    var script = "sleep 0.1 & echo $!; exec sleep 100";
    var parent = new ProcessBuilder("sh", "-c", script).start();
    try (var output = parent.inputReader()) {
      var child = ProcessHandle.of(Long.parseLong(output.readLine())).orElseThrow();
      var node = LocalNode.planned("n1", LocalNode.LOOPBACK, 1, 2).running(child);
      Eventually.holds(
          "the node has stopped", Duration.ofSeconds(30), () -> node.process().isEmpty());
      assertThat(child.isAlive()).as("alive for Java").isTrue();
    } finally {
      parent.destroyForcibly();
    }
  }
}
