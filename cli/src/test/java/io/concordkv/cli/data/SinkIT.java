package io.concordkv.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.Eventually;
import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.Ran;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SinkIT {
  private DataServer server;
  private Path directory;

  @BeforeAll
  void start(@TempDir Path temporary) throws IOException {
    directory = temporary;
    server = new DataServer(directory);
  }

  @AfterAll
  void stop() {
    server.close();
  }

  /// The command on a thread of this process.
  private final class Sink implements AutoCloseable {
    private final CompletableFuture<Ran> result = new CompletableFuture<>();
    private final Thread thread;

    Sink(String file, String... flags) throws IOException {
      var path = Files.writeString(Files.createTempFile(directory, "sink", ".yaml"), file);
      var words =
          Stream.concat(
                  Stream.of(
                      "sink",
                      "run",
                      path.toString(),
                      "--endpoints=" + server.url,
                      "--plugin-dir=" + DataServer.ROOT.resolve("plugins/target/shipped")),
                  Stream.of(flags))
              .toList();
      thread =
          Thread.ofPlatform()
              .daemon()
              .start(() ->
                  result.complete(
                      LocalCommand.run(
                          Map.of("WEBHOOK_SECRET", WebhookReceiver.SECRET), "", words)));
    }

    Ran ended() {
      return result.orTimeout(60, TimeUnit.SECONDS).join();
    }

    @Override
    public void close() {
      thread.interrupt();
      ended().succeeded();
    }
  }

  private static void awaitEqual(WebhookReceiver receiver, ConcordClient client) {
    var expected = WebhookReceiver.scan(client);
    Eventually.holds(
        "the receiver has all keys", DataServer.PATIENCE, () -> receiver.state.equals(expected));
  }

  @Test
  void a_sink_outlasts_its_receiver_and_needs_a_resync_after_a_compaction() throws IOException {
    server.client("default").keyspaces().create("shop");
    var client = server.client("shop");
    client.kv().put("order/1", "tea");
    var metrics = "127.0.0.1:" + LoopbackPorts.free(1).getFirst();
    try (var receiver = new WebhookReceiver()) {
      var file = receiver.sinkFile() + "keyspace: shop";
      try (var _ = new Sink(file, "--listen-metrics=" + metrics)) {
        awaitEqual(receiver, client);
        assertThat(receiver.bodies)
            .contains(WebhookReceiver.example("json", 0).strip().replace("default", "shop"));
        receiver.down = true;
        client.kv().txn(new KvBatch().delete("order/1").put("order/2", "\"é\"").put("other", ""));
        Eventually.holds(
            "a second attempt", DataServer.PATIENCE, () -> receiver.refusedIds.size() > 1);
        assertThat(Set.copyOf(receiver.refusedIds)).hasSize(1);
        try (var page = URI.create("http://" + metrics + "/metrics").toURL().openStream()) {
          assertThat(page)
              .asString(StandardCharsets.UTF_8)
              .contains("changes_total{sink=\"orders\"} 2", "lag_seconds");
        }
      }
      receiver.down = false;
      try (var _ = new Sink(file)) {
        awaitEqual(receiver, client);
      }
      assertThat(receiver.bodies).filteredOn(body -> body.contains("reset")).hasSize(1);
      assertThat(new Sink(file.replace("order/", "o")).ended().err())
          .contains("no position for this prefix");
      client.kv().delete("order/2");
      client
          .kv()
          .compact(
              CompactionRequest.newBuilder()
                  .setRevision(client.kv().put("order/3", "").getHeader().getRevision())
                  .build());
      assertThat(new Sink(file).ended().err()).contains("--resync");
      try (var _ = new Sink(file, "--resync")) {
        awaitEqual(receiver, client);
      }
    }
  }

  @Tag("long")
  @Test
  void a_position_holds_after_a_split() throws IOException {
    server.run("", "keyspace", "create", "large", "--shards=1").succeeded();
    var client = server.client("large");
    try (var receiver = new WebhookReceiver()) {
      for (var round : List.of("a", "b")) {
        try (var _ = new Sink(receiver.sinkFile(), "--keyspace=large")) {
          Eventually.holds(
              "a position",
              DataServer.PATIENCE,
              () ->
                  server
                      .client("default")
                      .kv()
                      .get("/concord/sinks/large/orders/position")
                      .isPresent());
          IntStream.range(0, 8).forEach(i -> client.kv().put("order/" + round + i, round));
          awaitEqual(receiver, client);
        }
        if (round.equals("a")) {
          client.kv().deletePrefix("order/a");
          server
              .run(
                  "",
                  "shard",
                  "split",
                  "" + server.client("default").keyspaces().describe("large").getShards(0).getId())
              .succeeded();
        }
      }
      assertThat(receiver.bodies).filteredOn(body -> body.contains("reset")).hasSize(1);
    }
  }

  @Test
  void wrong_settings_are_named_before_the_start() throws IOException {
    var webhook = WebhookReceiver.example("yaml", 0);
    assertThat(new Sink(webhook.replace("prefix", "prefx")).ended().err())
        .contains("unknown key prefx");
    assertThat(new Sink(webhook.replace("${WEBHOOK_SECRET}", "short")).ended().err())
        .contains("plugin webhook", "24 bytes")
        .doesNotContain("short");
    assertThat(new Sink(WebhookReceiver.example("yaml", 1) + "  acks: 0").ended().err())
        .contains("plugin kafka", "acks");
  }
}
