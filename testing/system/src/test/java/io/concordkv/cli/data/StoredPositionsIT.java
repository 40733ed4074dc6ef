package io.concordkv.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.history.HistoryGuard;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The commands that follow a keyspace, under faults at each step and over restores.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class StoredPositionsIT {
  /// Two such values do not fit into a batch.
  private static final String LARGE = "x".repeat(140_000);

  /// The requests of a sink: the reset, two of the copy, and two of one transaction.
  private static final int STEPS = 5;

  private DataServer server;
  private int runs;

  enum Fault {
    STOP_BEFORE_STORING,
    STOP_AFTER_STORING,
    DELAY,
    REPLACEMENT
  }

  @BeforeAll
  void start(@TempDir Path directory) {
    server = new DataServer(directory);
    run("keyspace create narrow");
    run("keyspace create wide --shards=2");
  }

  @AfterAll
  void stop() {
    server.close();
  }

  private void run(String words) {
    server.run("", words.split(" ", -1)).succeeded();
  }

  private static void await(String what, BooleanSupplier condition) {
    Eventually.holds(what, DataServer.PATIENCE, condition);
  }

  /// A sink with a new name, and its receiver.
  private final class Trial implements AutoCloseable {
    final WebhookReceiver receiver = new WebhookReceiver();
    final ConcordClient client;
    final ConcordClient home;
    final String file;
    final String folder;

    Trial(String keyspace) throws IOException {
      var name = "sink" + runs++;
      client = server.client(keyspace);
      home = keyspace.equals("wide") ? server.client("default") : client;
      file = receiver.sinkFile().replace("orders", name) + "keyspace: " + keyspace;
      folder = "/concord/sinks/" + keyspace + "/" + name + "/";
      client.kv().deletePrefix("order/");
    }

    BackgroundCommand sink(String... flags) throws IOException {
      return BackgroundCommand.sink(server, file, flags);
    }

    String position() {
      return home.kv()
          .get(folder + "position")
          .map(pair -> pair.getValue().toStringUtf8())
          .orElse("");
    }

    void putTwo(String name) {
      if (home == client) {
        client.kv().txn(new KvBatch().put(name + 1, LARGE).put(name + 2, LARGE));
      } else {
        List.of(1, 2).forEach(i -> client.kv().put(name + i, LARGE));
      }
    }

    void deliver(String key) {
      client.kv().put(key, "");
      receiver.awaitEqual(client);
      await("a position", () -> position().contains("cursor"));
    }

    @Override
    public void close() {
      receiver.close();
    }
  }

  @Test
  void a_sink_does_not_continue_with_another_receiver() throws IOException {
    try (var trial = new Trial("narrow")) {
      try (var _ = trial.sink()) {
        trial.deliver("order/first");
      }
      var moved = trial.file.replaceFirst("(url: \"?[^\\s\",]+)", "$1?token=secret");
      assertThat(BackgroundCommand.sink(server, moved).failure())
          .contains("--resync", "--same-receiver");

      var before = trial.position();
      try (var _ = BackgroundCommand.sink(server, moved, "--same-receiver")) {
        await("the position has the new receiver", () -> !trial.position().equals(before));
      }
      try (var _ = BackgroundCommand.sink(server, moved)) {
        trial.deliver("order/second");
      }
      assertThat(trial.receiver.resets).hasSize(1);
      assertThat(trial.position()).doesNotContain("secret");

      try (var _ = trial.sink("--resync")) {
        await("a second reset", () -> trial.receiver.resets.size() == 2);
      }
    }
  }

  @Test
  void a_sink_that_stops_at_any_step_loses_nothing() throws IOException {
    a_fault_at_any_step_loses_nothing("narrow", Fault.STOP_BEFORE_STORING);
  }

  @Test
  void a_sink_that_is_delayed_in_its_copy_or_replaced_loses_nothing() throws IOException {
    for (var fault : List.of(Fault.DELAY, Fault.REPLACEMENT)) {
      try (var trial = new Trial("narrow")) {
        disturb(trial, 3, fault);
      }
    }
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    "narrow,STOP_AFTER_STORING",
    "narrow,DELAY",
    "narrow,REPLACEMENT",
    "wide,STOP_BEFORE_STORING",
    "wide,STOP_AFTER_STORING",
    "wide,DELAY",
    "wide,REPLACEMENT"
  })
  void a_fault_at_any_step_loses_nothing(String keyspace, Fault fault) throws IOException {
    for (int step = 1; step <= STEPS; step++) {
      try (var trial = new Trial(keyspace)) {
        disturb(trial, step, fault);
      }
    }
  }

  private void disturb(Trial trial, int step, Fault fault) throws IOException {
    var requests = new AtomicInteger();
    var held = new CompletableFuture<String>();
    var answer = new CompletableFuture<Integer>();
    trial.client.kv().put("order/0", "old");
    trial.putTwo("order/a");
    trial.receiver.gate =
        (_, body) -> {
          int number = requests.incrementAndGet();
          if (number == 3) {
            trial.putTwo("order/b");
          }
          return number == step && held.complete(body) ? answer.join() : 0;
        };
    try (var first = trial.sink("--ttl=600")) {
      var body = held.orTimeout(60, TimeUnit.SECONDS).join();
      trial.client.kv().delete("order/0");
      trial.client.kv().put("order/00", "new");
      if (fault != Fault.STOP_BEFORE_STORING) {
        trial.receiver.store(body);
      }
      switch (fault) {
        case STOP_BEFORE_STORING, STOP_AFTER_STORING -> first.close();
        case DELAY -> answer.complete(204);
        case REPLACEMENT -> trial.home.kv().deletePrefix(trial.folder + "leader/");
      }
      try (var _ = trial.sink()) {
        await("all steps", () -> requests.get() >= STEPS);
        trial.deliver("order/last");
      }
      if (fault == Fault.REPLACEMENT) {
        // The first sink has missed its replacement. It must not store its position, and then waits
        // behind this key.
        var position = trial.position();
        trial.home.kv().put(trial.folder + "leader/0", "");
        answer.complete(204);
        await(
            "a new candidacy",
            () -> trial.home.kv().scanPrefix(trial.folder + "leader/").stream().count() == 2);
        assertThat(trial.position()).isEqualTo(position);
      }
    } finally {
      answer.complete(503);
    }
  }

  @Tag("long")
  @Test
  void a_sink_continues_over_a_switchover_and_ends_at_a_failover(@TempDir Path directory)
      throws IOException {
    var ports = LoopbackPorts.free(4);
    try (var receiver = new WebhookReceiver();
        var east =
            new DataServer(
                directory.resolve("east"),
                ports.subList(0, 2),
                "--initial-cluster-token=east",
                "--peer-cluster=west=http://127.0.0.1:" + ports.get(2))) {
      BackgroundCommand sink;
      try (var west =
          new DataServer(
              directory.resolve("west"),
              ports.subList(2, 4),
              "--initial-cluster-token=west",
              "--peer-cluster=east=" + east.url)) {
        west.run("", "standby", "follow", "east").succeeded();
        sink =
            BackgroundCommand.sink(
                east, receiver.sinkFile(), "--endpoints=" + east.url + "," + west.url);
        for (var key : List.of("order/1", "order/2")) {
          east.client("").kv().put(key, "");
          receiver.awaitEqual(east.client(""));
        }
        await("a switchover", () -> west.run("", "standby", "switchover").exit() == 0);
        // A new election makes the sink read its position again.
        for (var key : List.of("order/3", "order/4", "order/5")) {
          west.client("").kv().put(key, "");
          receiver.awaitEqual(west.client(""));
          if (key.equals("order/3")) {
            west.client("").kv().deletePrefix("/concord/sinks/default/orders/leader/");
          }
        }
        await("a complete standby", () -> east.run("", "standby", "verify").exit() == 0);
      }
      await(
          "a failover",
          () -> east.run("", "standby", "failover", "--yes", "--primary-is-stopped").exit() == 0);
      assertThat(sink.failure()).contains("failover", "--resync");
      assertThat(receiver.resets).hasSize(1);
    }
  }

  private Path save() {
    var backup = server.directory.resolve("backup" + runs++);
    run("backup save --yes " + backup);
    return backup;
  }

  private void restore(String keyspace, Path backup) {
    run("backup restore --replace --keep-revision --keyspace=" + keyspace + " " + backup);
  }

  @Test
  void a_position_adopts_its_history_and_holds_in_no_other() throws IOException {
    try (var trial = new Trial("narrow")) {
      long revision = trial.client.kv().put("other", "").getHeader().getRevision();
      // As the first release stores it.
      trial
          .home
          .kv()
          .put(
              trial.folder + "position",
              "{\"range\":{\"key\":\"b3JkZXIv\",\"rangeEnd\":\"b3JkZXIw\"},\"cursor\":[{\"revision\":\""
                  + revision
                  + "\"}]}");
      try (var _ = trial.sink()) {
        trial.deliver("order/kept");
        await("the position has a history", () -> trial.position().contains("history"));
      }
      assertThat(trial.receiver.resets).isEmpty();
      var backup = save();
      // It raises the revision, which the next restore reverts.
      run("backup restore --replace --keyspace=narrow " + backup);
      try (var _ = trial.sink("--resync")) {
        trial.deliver("order/lost");
      }
      restore("narrow", backup);
      assertThat(trial.sink().failure()).contains("another history", "--resync");
      try (var _ = trial.sink("--resync")) {
        trial.deliver("order/new");
      }
      assertThat(trial.receiver.resets).hasSize(2).isSorted().doesNotHaveDuplicates();
    }
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"default,true", "default,false", "narrow,true", "narrow,false", "wide,true"})
  void a_restore_ends_a_running_sink(String keyspace, boolean withPosition) throws IOException {
    try (var trial = new Trial(keyspace)) {
      var before = save();
      var sink = trial.sink();
      trial.deliver("order/kept");
      var waiting = trial.sink();
      await(
          "two candidates",
          () -> trial.home.kv().scanPrefix(trial.folder + "leader/").stream().count() == 2);
      var backup = withPosition ? save() : before;
      trial.deliver("order/lost");
      restore(keyspace, backup);
      IntStream.range(0, 20).forEach(i -> trial.client.kv().put("order/new" + i, ""));
      assertThat(sink.failure()).contains("--resync");
      assertThat(waiting.failure()).contains("--resync");
      assertThat(trial.receiver.state).containsOnlyKeys("order/kept", "order/lost");
    }
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_mirror_ends_when_one_of_its_clusters_is_rebuilt(boolean source, @TempDir Path directory) {
    var ports = LoopbackPorts.free(2);
    var key = "mirror" + runs++;
    BackgroundCommand mirror;
    try (var old = new DataServer(directory.resolve("old"), ports)) {
      var guard = new HistoryGuard();
      try (var client = guard.open(old.options)) {
        await(
            "a history",
            () -> !guard.changed(() -> client.kv().get(key)) && !guard.history().isEmpty());
      }
      var from = source ? old : server;
      var to = source ? server : old;
      mirror = new BackgroundCommand(from, "make-mirror", "--prefix=" + key, to.url);
      for (var each : List.of(key + "a", key + "b")) {
        from.client("").kv().put(each, "");
        await("the copy", () -> to.client("").kv().get(each).isPresent());
      }
    }
    try (var rebuilt = new DataServer(directory.resolve("new"), ports)) {
      IntStream.range(0, 5).forEach(_ -> (source ? rebuilt : server).client("").kv().put(key, ""));
      assertThat(mirror.failure())
          .contains(source ? "source has another history" : "destination has another history");
      assertThat(server.client("").kv().get(key).isEmpty()).isEqualTo(source);
    }
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_migration_compares_all_keys_after_a_restore_of_its_source(boolean running) {
    var target = "target" + runs++;
    run("keyspace create " + target);
    var from = server.client("default");
    from.kv().deletePrefix("order/");
    var words =
        new String[] {
          "migrate", "from-etcd", "--prefix=order/", "--to=" + server.url, "--to-keyspace=" + target
        };
    var backup = save();
    var migration = new BackgroundCommand(server, words);
    from.kv().put("order/lost", "");
    await(
        "the copy",
        () -> {
          try {
            return server.client(target).kv().get("order/lost").isPresent();
          } catch (ClientException.Rejected whileItsRevisionIsRaised) {
            return false;
          }
        });
    if (!running) {
      migration.stop();
    }
    restore("default", backup);
    IntStream.range(0, 5).forEach(i -> from.kv().put("order/" + i, ""));
    migration = running ? migration : new BackgroundCommand(server, words);
    await(
        "equal keys",
        () -> WebhookReceiver.scan(from).equals(WebhookReceiver.scan(server.client(target))));
    assertThat(migration.stop().err()).contains("compared again");
  }
}
