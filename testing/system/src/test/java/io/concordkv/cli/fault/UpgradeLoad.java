package io.concordkv.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Watcher;
import io.concordkv.proto.mvccpb.KeyValue;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Writes in rounds: a watched key in `default`, an indexed document in `team`, and a point in
/// `heat`. It never repeats a write, so one with an unknown outcome may or may not exist.
final class UpgradeLoad implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final int ROUNDS_PER_STEP = 8;

  /// Large enough for a value file.
  private static final String DOCUMENT =
      "{\"about\":\"bread\",\"rest\":\"" + "x".repeat(1500) + "\"}";

  private final ConcordClient root;
  private final ConcordClient team;
  private final ConcordClient heat;
  private final Watcher watcher;
  private final List<Integer> keys = new CopyOnWriteArrayList<>();
  private final List<Integer> documents = new CopyOnWriteArrayList<>();
  private final List<Integer> points = new CopyOnWriteArrayList<>();
  private final List<String> events = new ArrayList<>();
  private final CompletableFuture<Void> writer;
  private volatile boolean stopped;

  UpgradeLoad(TestCluster cluster) {
    root = client(cluster, "default");
    team = client(cluster, "team");
    heat = client(cluster, "heat");
    watcher = root.watch().prefix("load/");
    Eventually.holds(
        "the watch is registered", PATIENCE, () -> !receive() && watcher.revision() > 0);
    writer = CompletableFuture.runAsync(this::write, task -> Thread.ofPlatform().start(task));
  }

  /// A client of all members, which ends with the cluster.
  static ConcordClient client(TestCluster cluster, String keyspace) {
    var all = IntStream.range(0, cluster.size()).mapToObj(cluster::endpoint).toList();
    return cluster.client(cluster.options(0).withEndpoints(all).withKeyspace(keyspace));
  }

  private void write() {
    for (int round = 1; !stopped; round++) {
      attempt(round, keys, each -> root.kv().put("load/" + each, "value " + each));
      attempt(round, documents, each -> team.kv().put("shop/" + each, DOCUMENT));
      attempt(
          round,
          points,
          each -> heat.series().append("heat", Map.of(), Instant.ofEpochSecond(each), each));
      while (receive()) {
        // The last, empty poll is the pause between the rounds.
      }
    }
  }

  private static void attempt(int round, List<Integer> acknowledged, IntConsumer write) {
    try {
      write.accept(round);
      acknowledged.add(round);
    } catch (ClientException _) {
      // Its member has stopped.
    }
  }

  /// Returns whether the watch had a message.
  private boolean receive() {
    try {
      var response = watcher.poll(PAUSE);
      if (response != null) {
        response
            .getEventsList()
            .forEach(event ->
                events.add(
                    event.getKv().getKey().toStringUtf8() + "@" + event.getKv().getModRevision()));
      }
      return response != null;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /// Waits for further acknowledged writes of each kind.
  void awaitProgress() {
    for (var acknowledged : List.of(keys, documents, points)) {
      int wanted = acknowledged.size() + ROUNDS_PER_STEP;
      Eventually.holds(
          "writes are acknowledged",
          PATIENCE,
          () -> writer.isDone() || acknowledged.size() >= wanted);
    }
    if (writer.isDone()) {
      writer.join();
    }
  }

  /// Stops the writer.
  @Override
  public void close() {
    stopped = true;
    writer.join();
  }

  /// Checks that the watch has delivered each stored key once, in order. After [#close].
  void checkEvents() {
    root.kv().put("load/end", "");
    var stored = new ArrayList<KeyValue>();
    root.kv().scanPrefix("load/").forEach(stored::add);
    stored.sort(Comparator.comparingLong(KeyValue::getModRevision));
    var expected =
        stored.stream()
            .map(pair -> pair.getKey().toStringUtf8() + "@" + pair.getModRevision())
            .toList();
    Eventually.holds(
        "the last event", PATIENCE, () -> !receive() && events.contains(expected.getLast()));
    assertThat(events).isEqualTo(expected);
  }

  /// Checks that a cluster has each acknowledged write, and that its index finds each document.
  void checkData(TestCluster cluster) {
    assertThat(pairs(cluster, "default", "load/"))
        .containsAllEntriesOf(toMap(keys, "load/", round -> "value " + round));
    var stored = pairs(cluster, "team", "shop/");
    assertThat(stored).containsAllEntriesOf(toMap(documents, "shop/", _ -> DOCUMENT));
    var search = "--keyspace=team index search shops bread --keys-only --all";
    var hits = Eventually.until(() -> cluster.run(search), ran -> ran.exit() == 0).out();
    assertThat(hits.lines().filter(line -> line.startsWith("shop/")))
        .containsExactlyInAnyOrderElementsOf(stored.keySet());
    var series =
        client(cluster, "heat").series().range("heat", Instant.EPOCH, Instant.now()).getFirst();
    assertThat(series.getValuesList())
        .isSorted()
        .containsAll(points.stream().map(Integer::doubleValue).toList());
    assertThat(series.getTimesList())
        .isEqualTo(series.getValuesList().stream().map(value -> 1000 * value.longValue()).toList());
  }

  private static Map<String, String> toMap(
      List<Integer> rounds, String prefix, Function<Integer, String> value) {
    return rounds.stream().collect(Collectors.toMap(round -> prefix + round, value));
  }

  private static Map<String, String> pairs(TestCluster cluster, String keyspace, String prefix) {
    var pairs = new HashMap<String, String>();
    client(cluster, keyspace)
        .kv()
        .scanPrefix(prefix)
        .forEach(pair -> pairs.put(pair.getKey().toStringUtf8(), pair.getValue().toStringUtf8()));
    return pairs;
  }

  @Override
  public String toString() {
    return "%d keys, %d documents and %d points acknowledged; %d events"
        .formatted(keys.size(), documents.size(), points.size(), events.size());
  }
}
