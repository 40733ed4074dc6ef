package io.concordkv.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// The output of the commands equals that of etcdctl. The test runs every recorded command line
/// against a fresh server and compares exit code and output byte by byte.
final class CommandBytesIT {
  /// One of this many scenarios is not a long test.
  private static final int SHORT_ONE_IN = 3;

  @TestFactory
  Stream<DynamicTest> our_commands_print_what_etcdctl_prints() throws IOException {
    return replayed(index -> index % SHORT_ONE_IN == 0);
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest> our_commands_print_what_etcdctl_prints_in_more_scenarios()
      throws IOException {
    return replayed(index -> index % SHORT_ONE_IN != 0);
  }

  private static Stream<DynamicTest> replayed(IntPredicate chosen) throws IOException {
    var recorded = recorded();
    assertThat(recorded).hasSizeGreaterThan(SHORT_ONE_IN);
    return IntStream.range(0, recorded.size())
        .filter(chosen)
        .mapToObj(recorded::get)
        .map(scenario -> DynamicTest.dynamicTest(name(scenario), () -> replay(scenario)));
  }

  private static String name(JsonNode scenario) {
    return scenario.get("scenario").asString();
  }

  private static List<JsonNode> recorded() throws IOException {
    var json = JsonMapper.builder().build();
    var scenarios = new ArrayList<JsonNode>();
    try (var lines = CommandBytesIT.class.getResourceAsStream("/golden/etcdctl.jsonl")) {
      assertThat(lines).isNotNull();
      for (var line : new String(lines.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
        scenarios.add(json.readTree(line));
      }
    }
    return scenarios;
  }

  private static void replay(JsonNode scenario) {
    var flags = scenario.path("flags").valueStream().map(JsonNode::asString);
    try (var cluster =
        TestCluster.inProcess(name(scenario).replace('/', '-'), 1, flags.toArray(String[]::new))) {
      var pattern = new RecordedText();
      pattern.bind("endpoint", cluster.endpoints());
      pattern.replace("golden", TestCluster.name(0));
      pattern.replace("http://127.0.0.1:27091", "http://127.0.0.1:" + cluster.peerPort(0));
      pattern.replace("http://127.0.0.1:27090", "http://127.0.0.1:" + cluster.clientPort(0));
      pattern.replace("127.0.0.1:27099", "127.0.0.1:" + LoopbackPorts.free(1).getFirst());
      pattern.replace("snap.db", cluster.dataDirectory(0).resolveSibling("snap.db").toString());
      pattern.bind("hexmember", memberInHex(cluster));
      pattern.bind("bigvalue", "x".repeat(130_000));
      assertThat(new RecordedCommands(cluster.endpoints(), pattern).run(scenario)).isEmpty();
    }
  }

  private static String memberInHex(TestCluster cluster) {
    try (var client = cluster.client(TestCluster.READY)) {
      var status = client.maintenance().status(cluster.endpoint(0));
      return Long.toHexString(status.getHeader().getMemberId());
    }
  }
}
