package io.concordkv.server.recorded;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.server.LiveServer;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Replays recorded scenarios in many keyspaces of one server, several at once. Each scenario has a
/// keyspace of its own, and expects the responses of an etcd of its own.
final class RecordedKeyspacesIT {
  private static final Path RECORDED =
      Path.of(System.getProperty("concord.root", ".."), "server/src/test/resources/etcd-recorded");

  private static final int AT_ONCE = 10;

  /// `-Devery=1` plays all scenarios instead of a part of them.
  private static final int EVERY = Integer.getInteger("every", 10);

  /// `-Dscenarios=lock/` plays all scenarios whose names start with this pattern.
  private static final String CHOSEN = System.getProperty("scenarios", "");

  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("concord-keyspace", Metadata.ASCII_STRING_MARSHALLER);

  /// The flags that a keyspace can have as a setting, or that the server of this test has.
  private static final List<String> FLAGS = List.of("--bcrypt-cost=4", "--quota-backend-bytes=");

  /// A keyspace refuses calls for the whole cluster.
  private static final Pattern MEMBER_CHANGE =
      Pattern.compile("rpc Cluster/Member(Add|Remove|Update|Promote).*");

  private final Differences differences = Differences.read(RECORDED.resolve("differences.txt"));

  @TempDir Path directory;

  private static boolean playable(Scenario scenario) {
    // Members belong to the whole cluster. HTTP scenarios send no header that names a keyspace.
    return !List.of("cluster.jsonl", "gateway.jsonl", "health.jsonl").contains(scenario.file())
        && scenario.needs().stream().noneMatch(MEMBER_CHANGE.asMatchPredicate())
        && scenario.flags().stream().allMatch(flag -> FLAGS.stream().anyMatch(flag::startsWith));
  }

  private static List<Scenario> chosen() {
    var pending = Pending.read(RECORDED.resolve("pending.txt"));
    var playable =
        Scenario.all(RECORDED).stream()
            .filter(scenario -> !pending.keepsOut(scenario))
            .filter(RecordedKeyspacesIT::playable)
            .filter(scenario -> Pattern.compile(CHOSEN).matcher(scenario.name()).lookingAt())
            .toList();
    var chosen = new ArrayList<Scenario>();
    for (int i = 0; i < playable.size(); i += CHOSEN.isEmpty() ? EVERY : 1) {
      chosen.add(playable.get(i));
    }
    return chosen;
  }

  @Test
  void scenarios_in_many_keyspaces_get_the_answers_of_separate_etcds() throws Exception {
    var scenarios = chosen();
    assertThat(scenarios).isNotEmpty();
    var failures = new ArrayList<String>();
    var logins = new AuthOptions(4, AuthOptions.DEFAULT.sessionTtl(), null, Map.of(), false);
    try (var server =
            LiveServer.open(directory, NodeConfig.DEFAULT, config -> config.auth(logins));
        var players = Executors.newFixedThreadPool(AT_ONCE)) {
      var channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.port())
              .usePlaintext()
              .maxInboundMessageSize(Integer.MAX_VALUE)
              .build();
      var results = new ArrayList<Future<Void>>();
      for (int i = 0; i < scenarios.size(); i++) {
        results.add(players.submit(playing(scenarios.get(i), "s-" + i, server.port(), channel)));
      }
      for (int i = 0; i < scenarios.size(); i++) {
        try {
          results.get(i).get();
        } catch (ExecutionException e) {
          failures.add(scenarios.get(i).name() + ": " + e.getCause());
        }
      }
      channel.shutdownNow();
    }
    assertThat(failures).isEmpty();
  }

  private Callable<Void> playing(Scenario scenario, String keyspace, int port, Channel channel) {
    return () -> {
      var settings =
          KeyspaceSettings.newBuilder()
              .setQuotaBytes(
                  Math.max(0, Long.parseLong(scenario.flag("--quota-backend-bytes", "0"))));
      var _ =
          KeyspacesGrpc.newBlockingStub(channel)
              .create(
                  CreateKeyspaceRequest.newBuilder()
                      .setName(keyspace)
                      .setSettings(settings)
                      .build());
      var header = new Metadata();
      header.put(HEADER, keyspace);
      ManagedChannel own =
          NettyChannelBuilder.forAddress("127.0.0.1", port)
              .usePlaintext()
              .maxInboundMessageSize(Integer.MAX_VALUE)
              .intercept(MetadataUtils.newAttachHeadersInterceptor(header))
              .build();
      try {
        new Player(own, scenario, differences).play();
      } finally {
        own.shutdownNow();
      }
      return null;
    };
  }
}
