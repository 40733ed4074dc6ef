package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Container tools create host names with underscores, which Java's URI class and gRPC refuse.
final class HostNameIT {
  @Test
  void commands_reach_a_host_with_an_underscore(@TempDir Path directory) throws IOException {
    var hosts = directory.resolve("hosts");
    Files.writeString(hosts, "127.0.0.1 stack_etcd_1\n");
    try (var cluster = TestCluster.inProcess("host-names", 1)) {
      var endpoint = "--endpoints=http://stack_etcd_1:" + cluster.clientPort(0);
      assertThat(run(hosts, "put", "a", "b", endpoint)).isEqualTo("OK\n");
      assertThat(run(hosts, "get", "a", endpoint)).isEqualTo("a\nb\n");
    }
  }

  private static String run(Path hosts, String... arguments) {
    var command =
        ServerUnderTest.command(List.of(arguments)).stream()
            .map(word ->
                word.startsWith("CONCORD_JAVA_OPTS=")
                    ? word + " -Djdk.net.hosts.file=" + hosts
                    : word)
            .toList();
    return Ran.program(Map.of(), "", command).succeeded();
  }
}
