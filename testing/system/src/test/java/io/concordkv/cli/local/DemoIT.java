package io.concordkv.cli.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.testkit.ChildProcess;
import io.concordkv.transport.LoopbackPorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class DemoIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir Path directory;

  private static long count(ConcordClient client, String prefix) {
    var keys = PrefixRange.of(prefix);
    return client
        .kv()
        .range(
            RangeRequest.newBuilder()
                .setKey(keys.key())
                .setRangeEnd(keys.end())
                .setCountOnly(true)
                .build())
        .getCount();
  }

  @Test
  void the_demo_has_data_and_load_restarts_a_killed_member_and_leaves_nothing() throws Exception {
    var temporary = Files.createDirectory(directory.resolve("tmp"));
    var launcher = Path.of(System.getProperty("concord.root", "../.."), "bin", "concord");
    int port = portsFrom(6);
    var builder =
        new ProcessBuilder(
            launcher.toString(),
            "demo",
            "--client-port-base=" + port,
            "--peer-port-base=" + (port + 3));
    builder.environment().put("CONCORD_JAVA_OPTS", "'-Djava.io.tmpdir=" + temporary + "'");
    var demo = new ChildProcess(builder, directory.resolve("output"));
    var members = new ArrayList<ProcessHandle>();
    var options =
        ClientOptions.of(List.of(Endpoint.parse("127.0.0.1:" + port)))
            .withDialTimeout(PATIENCE)
            .withCallTimeout(PATIENCE);
    try (var client = ConcordClient.open(options)) {
      demo.awaitOutput("Ctrl-C", PATIENCE);
      assertThat(demo.output()).contains("http://127.0.0.1:" + port + "/console/");
      assertThat(client.keyspaces().describe("sessions").getShardsCount()).isEqualTo(6);
      assertThat(client.kv().get("/config/staging/search/scaling.yaml").orElseThrow().getVersion())
          .isEqualTo(6);
      assertThat(count(client, "/registry/pods/")).isEqualTo(18);
      assertThat(client.auth().user("deployer").getRolesList()).contains("config-writer");
      Eventually.holds(
          "services, lock and election have keys",
          PATIENCE,
          () ->
              count(client, "/services/") == 18
                  && count(client, "/locks/") == 3
                  && count(client, "/elections/") == 3);

      var kill = Pattern.compile("kill -9 ([0-9]+) +# n3").matcher(demo.output());
      assertThat(kill.find()).isTrue();
      demo.handle()
          .children()
          .filter(member -> member.pid() == Long.parseLong(kill.group(1)))
          .forEach(ProcessHandle::destroyForcibly);
      demo.awaitOutput("Stopped members: n3", PATIENCE);
      Eventually.holds(
          "n3 runs again",
          PATIENCE,
          () -> demo.output().lines().filter(line -> line.startsWith("n3: ")).count() == 2);
    } finally {
      demo.handle().children().forEach(members::add);
      demo.terminate(PATIENCE);
    }
    assertThat(members).hasSize(3).noneMatch(ProcessHandle::isAlive);
    assertThat(temporary).isDirectoryNotContaining("glob:**/concord-demo-*");
  }

  /// The first of `count` consecutive free ports.
  private static int portsFrom(int count) {
    while (true) {
      var ports = LoopbackPorts.free(count);
      if (IntStream.range(0, count).allMatch(i -> ports.get(i) == ports.getFirst() + i)) {
        return ports.getFirst();
      }
    }
  }
}
