package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs members with the variables of the manifests for TLS. A hosts file stands for the DNS of the
/// cluster, and each pod has ports of its own.
@Tag("long")
final class TlsManifestIT {
  private static final Path MANIFEST =
      Path.of(
          System.getProperty("concord.root", "../.."), "deploy/kubernetes/tls/statefulset.yaml");
  private static final Pattern VARIABLE =
      Pattern.compile("name: (CONCORD_\\w+)\\s+value: \"?([^\"\\s]+)");

  private final List<Integer> ports = LoopbackPorts.free(4);

  private List<String> variables(int pod, Path directory) throws IOException {
    var name = "concord-" + pod;
    var manifest =
        Files.readString(MANIFEST)
            .replace("$(CONCORD_NAME)", name)
            .replace("0.0.0.0:2380", "127.0.0.2:" + ports.get(pod))
            .replace("0.0.0.0:2379", "127.0.0.1:" + ports.get(2 + pod))
            .replace("members:2379", "members:" + ports.get(2 + pod))
            .replace("0.concord-members:2380", "0.concord-members:" + ports.get(0))
            .replace("1.concord-members:2380", "1.concord-members:" + ports.get(1))
            .replace("2.concord-members:2380", "2.concord-members:1")
            .replace("/tls/tls.crt", directory.resolve("tls.pem").toString())
            .replace("/tls/tls.key", directory.resolve("tls.key").toString())
            .replace("/tls/ca.crt", directory.resolve("authority.pem").toString());
    var variables = new ArrayList<>(List.of("CONCORD_NAME=" + name));
    variables.add("CONCORD_DATA_DIR=" + directory.resolve(name));
    VARIABLE
        .matcher(manifest)
        .results()
        .forEach(found -> variables.add(found.group(1) + "=" + found.group(2)));
    return variables;
  }

  @Test
  void two_of_three_pods_form_a_cluster(@TempDir Path directory) throws IOException {
    var files = new TestAuthority(directory);
    // Connections come from 127.0.0.1. As in a cluster, its only reverse name is the long one.
    files.issue("tls", "concord", "*.concord-members", "concord", "concord.default.svc");
    var hosts =
        new StringBuilder("127.0.0.1 concord-0.concord-members.default.svc.cluster.local\n");
    for (int pod = 0; pod < 3; pod++) {
      hosts.append("127.0.0.2 concord-%d.concord-members\n".formatted(pod));
    }
    var hostsFile = Files.writeString(directory.resolve("hosts"), hosts);
    var pods = new ArrayList<ServerUnderTest>();
    try {
      for (int pod = 0; pod < 2; pod++) {
        var variables = variables(pod, directory);
        variables.add("JAVA_TOOL_OPTIONS=-Djdk.net.hosts.file=" + hostsFile);
        pods.add(
            ServerUnderTest.start(directory.resolve(pod + ".log"), variables, List.of("server")));
      }
      pods.forEach(pod -> pod.awaitReady(Duration.ofSeconds(90)));
      var put =
          LocalCommand.run(
              "--endpoints=https://127.0.0.1:" + ports.get(2),
              "--insecure-skip-tls-verify",
              "--command-timeout=60s",
              "put",
              "a",
              "b");
      assertThat(put.succeeded()).isEqualTo("OK\n");
    } finally {
      pods.forEach(ServerUnderTest::kill);
    }
  }
}
