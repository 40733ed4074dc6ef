package io.concordkv.server.recorded;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.edge.metrics.MemberMetrics;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.mvcc.watch.WatchOptions;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.server.HttpRules;
import io.concordkv.server.LiveServer;
import io.concordkv.server.ServerConfig;
import io.concordkv.testkit.Repetitions;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/// Replays every recorded scenario whose features are served, and expects the recorded responses.
@Tag("scaled")
@Tag("smoke")
final class RecordedEtcdIT {
  private static final Path RECORDED =
      Path.of(System.getProperty("concord.root", ".."), "server/src/test/resources/etcd-recorded");

  /// `-Dscenarios=lock/` plays only the scenarios whose names start with this pattern.
  private static final String CHOSEN = System.getProperty("scenarios", "");

  private static final Pattern ONLY = Pattern.compile(CHOSEN);
  private static final boolean SOME = !CHOSEN.isEmpty();

  /// Concurrent scenarios. They spend most of their time waiting, for example for leases to expire.
  private static final int AT_ONCE = 12;

  /// The files with many variants of one call. Each scenario starts a server.
  private static final List<String> WITH_VARIANTS =
      List.of("random.jsonl", "range.jsonl", "txn.jsonl", "watch.jsonl");

  private static final int VARIANTS_ONE_IN = Repetitions.of(4, 1);

  private final Differences differences = Differences.read(RECORDED.resolve("differences.txt"));

  @TempDir Path directory;

  @TestFactory
  Stream<DynamicTest> recorded_scenarios_get_the_recorded_answers() {
    var all = Scenario.all(RECORDED);
    var pending = Pending.read(RECORDED.resolve("pending.txt"));
    var covered =
        all.stream()
            .filter(scenario -> !pending.keepsOut(scenario))
            .filter(scenario -> ONLY.matcher(scenario.name()).lookingAt())
            .filter(scenario -> SOME || inSample(scenario))
            .toList();
    assertThat(covered).as("scenarios that can be played").isNotEmpty();
    assertThat(pending.unused()).as("entries of pending.txt that exclude no scenario").isEmpty();

    ExecutorService players = Executors.newFixedThreadPool(AT_ONCE);
    var results = new ArrayList<Future<Void>>();
    for (int i = 0; i < covered.size(); i++) {
      var scenario = covered.get(i);
      var home = directory.resolve(String.valueOf(i));
      results.add(players.submit(playing(scenario, home)));
    }
    players.shutdown();
    return Stream.concat(
        tests(covered, results),
        Stream.of(
            DynamicTest.dynamicTest(
                "every listed difference exists",
                () ->
                    assertThat(differences.unused())
                        .matches(unused -> SOME || VARIANTS_ONE_IN > 1 || unused.isEmpty()))));
  }

  private static boolean inSample(Scenario scenario) {
    return !WITH_VARIANTS.contains(scenario.file())
        || scenario.name().hashCode() % VARIANTS_ONE_IN == 0;
  }

  private static Stream<DynamicTest> tests(List<Scenario> scenarios, List<Future<Void>> results) {
    var tests = new ArrayList<DynamicTest>();
    for (int i = 0; i < scenarios.size(); i++) {
      var result = results.get(i);
      tests.add(
          DynamicTest.dynamicTest(
              scenarios.get(i).name(),
              () -> {
                try {
                  result.get();
                } catch (java.util.concurrent.ExecutionException e) {
                  throw e.getCause();
                }
              }));
    }
    return tests.stream();
  }

  private Callable<Void> playing(Scenario scenario, Path home) {
    return () -> {
      try (var server = LiveServer.open(home, node(scenario), config -> edge(scenario, config))) {
        if (scenario.name().contains("hash")) {
          // `Hash` covers all rows, so two calls are equal only without writes between them.
          server.awaitFounding();
        }
        if (scenario.file().equals("gateway.jsonl")) {
          new HttpPlayer(server.port()).play(scenario);
        } else {
          var channel = channel(server);
          try {
            new Player(channel, scenario, differences).play();
          } finally {
            channel.shutdownNow();
          }
        }
      }
      return null;
    };
  }

  private static ManagedChannel channel(LiveServer server) {
    return NettyChannelBuilder.forAddress("127.0.0.1", server.port())
        .usePlaintext()
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .build();
  }

  private static ServerConfig.Builder edge(Scenario scenario, ServerConfig.Builder config) {
    var limits = RequestLimits.DEFAULT;
    var auth = AuthOptions.DEFAULT;
    var logins =
        new AuthOptions(
            Integer.parseInt(scenario.flag("--bcrypt-cost", String.valueOf(auth.bcryptCost()))),
            Duration.ofSeconds(
                Long.parseLong(
                    scenario.flag(
                        "--auth-token-ttl", String.valueOf(auth.sessionTtl().toSeconds())))),
            null,
            Map.of(),
            false);
    var http =
        new HttpRules(
            List.of(scenario.flag("--cors", "*")),
            List.of(scenario.flag("--host-whitelist", "*")),
            Boolean.parseBoolean(scenario.flag("--enable-grpc-gateway", "true")),
            false,
            false,
            new MemberMetrics(),
            List.of(),
            false,
            Set.of());
    return config
        .auth(logins)
        .httpRules(http)
        .limits(
            new RequestLimits(
                Integer.parseInt(
                    scenario.flag("--max-request-bytes", String.valueOf(limits.requestBytes()))),
                Integer.parseInt(
                    scenario.flag("--max-txn-ops", String.valueOf(limits.txnOperations()))),
                Long.parseLong(
                    scenario.flag("--quota-backend-bytes", String.valueOf(limits.quotaBytes()))),
                Long.MAX_VALUE));
  }

  private static NodeConfig node(Scenario scenario) {
    var config = NodeConfig.DEFAULT;
    long election = Long.parseLong(scenario.flag("--election-timeout", "1000"));
    long heartbeat = Long.parseLong(scenario.flag("--heartbeat-interval", "100"));
    return NodeConfig.builder()
        .tick(Duration.ofMillis(heartbeat))
        .electionTicks((int) (election / heartbeat))
        .watch(watch(scenario))
        .background(
            config.background().toBuilder()
                .retention(retention(scenario))
                .quotaBytes(quota(scenario))
                .build())
        .build();
  }

  private static long quota(Scenario scenario) {
    return Math.max(0, Long.parseLong(scenario.flag("--quota-backend-bytes", "0")));
  }

  private static HistoryRetention retention(Scenario scenario) {
    long kept = Long.parseLong(scenario.flag("--auto-compaction-retention", "0"));
    return scenario.flag("--auto-compaction-mode", "periodic").equals("revision")
        ? HistoryRetention.Revisions.withDefaultInterval(kept)
        : new HistoryRetention.All();
  }

  private static WatchOptions watch(Scenario scenario) {
    var options = WatchOptions.DEFAULT;
    var interval = scenario.flag("--watch-progress-notify-interval", "");
    return interval.isEmpty()
        ? options
        : options.withProgressInterval(
            Duration.parse("PT" + Double.parseDouble(interval.replace("ms", "")) / 1000 + "S"));
  }
}
