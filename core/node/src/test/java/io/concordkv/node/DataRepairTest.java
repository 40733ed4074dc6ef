package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.maintenance.SnapshotScope;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.wal.WalOptions;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.memory.MemoryNetwork;
import io.concordkv.transport.memory.MemoryTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Nodes whose disks return wrong bytes. They detect the damage, never serve it, and repair the
/// data from a peer.
@Tag("heavy")
final class DataRepairTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final Simulation simulation = new Simulation(7).withoutFaultSites();
  private final MemoryNetwork network = new MemoryNetwork();
  private final TreeMap<String, List<String>> members = new TreeMap<>();
  private final TreeMap<String, Node> nodes = new TreeMap<>();
  private final TreeMap<String, MemoryTransport> transports = new TreeMap<>();
  private final List<String> told = new ArrayList<>();
  private final List<Throwable> ends = new ArrayList<>();

  /// Whether nodes check their files by themselves. Otherwise only reads find damage, and these
  /// nodes keep few pairs in memory.
  private boolean scrubs = true;

  private NodeConfig config() {
    return NodeConfig.builder()
        .tick(Duration.ofMillis(10))
        .electionTicks(10)
        .snapshotEntries(200)
        .catchUpEntries(50)
        .catchUpBytes(1 << 20)
        .wal(new WalOptions(32 << 10, Long.MAX_VALUE, 4 << 20, 16 << 20))
        .lsm(
            LsmOptions.of(
                Map.of(
                    "memtable-bytes", "16KiB",
                    "block-bytes", "1KiB",
                    "level1-bytes", "64KiB",
                    "table-bytes", "16KiB",
                    "block-cache-bytes", "0",
                    "compression", "none")))
        .mvcc(
            scrubs
                ? MvccOptions.DEFAULT
                : MvccOptions.DEFAULT.withRecentPairs(4).withLongDeletion(100))
        .background(
            BackgroundLimits.builder()
                .snapshotBytesPerSecond(0)
                .snapshotChunkBytes(64 << 10)
                .scrubBytesPerSecond(scrubs ? 1 << 20 : 0)
                .scrubPause(Duration.ofMillis(200))
                .build())
        .build();
  }

  private void start(int size) {
    for (int i = 1; i <= size; i++) {
      members.put("n" + i, List.of("http://n" + i + ":2380"));
    }
    members.keySet().forEach(this::start);
  }

  private void start(String name) {
    var env = simulation.env(name, ends::add);
    env.loop()
        .post(() -> {
          var bootstrap = Bootstrap.founder(name, "t", members, List.of("http://" + name));
          var node =
              Node.open(
                  env,
                  config(),
                  bootstrap,
                  (self, _, _) -> {
                    var transport = network.open(self, env.loop());
                    transports.put(name, transport);
                    return transport;
                  });
          node.observeDamage(told::add);
          nodes.put(name, node);
        });
  }

  private void kill(String name) {
    simulation.kill(name);
    Objects.requireNonNull(transports.get(name)).close();
    nodes.remove(name);
  }

  private Node node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  private void await(String what, BooleanSupplier reached) {
    assertThat(simulation.runUntil(reached, PATIENCE)).as(what + " " + told + ends).isTrue();
  }

  private <T> T ask(String what, Consumer<Reply<T>> question) {
    var answers = new ArrayList<T>();
    var failures = new ArrayList<ConcordException>();
    question.accept(Reply.from(answers::add, failures::add));
    await(what, () -> !answers.isEmpty() || !failures.isEmpty());
    assertThat(failures).as(what).isEmpty();
    return answers.getFirst();
  }

  private String leader() {
    await("a leader", () -> leaders().size() == 1);
    return leaders().getFirst();
  }

  private List<String> leaders() {
    return nodes.keySet().stream()
        .filter(name -> node(name).defaultShard().replica().status().leader() == node(name).id())
        .toList();
  }

  private String follower() {
    var leader = leader();
    return nodes.keySet().stream().filter(name -> !name.equals(leader)).findFirst().orElseThrow();
  }

  private void put(int from, int to) {
    var node = node(leader());
    for (int i = from; i < to; i++) {
      var key = Bytes.of("key-%05d".formatted(i));
      var put =
          new Operation.Put(key, Bytes.of("value-" + i + "-".repeat(60)), 0, false, false, false);
      ask("put " + i, (Reply<Answer<Result>> reply) -> node.defaultShard().write(put, reply));
    }
  }

  private List<KeyspaceHash> hashes() {
    long applied = node(leader()).defaultShard().stateMachine().applied().last().index();
    await(
        "all have applied",
        () ->
            nodes.values().stream()
                .allMatch(node ->
                    node.defaultShard().stateMachine().applied().last().index() >= applied));
    var hashes = new ArrayList<KeyspaceHash>();
    for (var name : nodes.keySet()) {
      Answer<KeyspaceHash> answer =
          ask("hash", reply -> node(name).defaultShard().hashKeyspace(0, reply));
      hashes.add(answer.value());
    }
    return hashes.stream().distinct().toList();
  }

  /// All members have equal files again after a flush point.
  private void awaitEqualFiles() {
    int first = 10_000;
    put(first, first + 300);
    await(
        "a flush point on all members",
        () ->
            nodes.values().stream()
                    .map(node -> node.defaultShard().stateMachine().engine().layout())
                    .distinct()
                    .count()
                == 1);
    assertThat(nodes.values())
        .allMatch(node -> node.defaultShard().stateMachine().engine().isDeterministic());
  }

  private List<String> files(String name, String suffix) {
    return simulation.disk(name).paths().stream().filter(path -> path.endsWith(suffix)).toList();
  }

  private void damageTable(String name) {
    // Until no compaction takes the table away.
    simulation.runFor(Duration.ofSeconds(5));
    var tables = files(name, ".sst");
    var path = tables.get(tables.size() / 2);
    simulation.disk(name).corrupt(path, simulation.disk(name).content(path).length / 3, 0x40);
  }

  private boolean heard(String beginning) {
    return told.stream().anyMatch(line -> line.startsWith(beginning));
  }

  @Test
  void a_damaged_table_of_a_follower_is_found_and_its_state_rebuilt() {
    start(3);
    put(0, 600);
    var follower = follower();
    await("tables", () -> files(follower, ".sst").size() > 2);
    damageTable(follower);
    await("the alarm", () -> heard("alarm=STATE"));
    assertThat(node(follower).defaultShard().replica().status().suspect()).isFalse();
    put(600, 650);
    await("the repair", () -> heard("settled=STATE"));
    var copies = files(follower, ".sst").stream().filter(path -> path.contains("-")).toList();
    int all = files(follower, ".sst").size();
    assertThat(copies.size()).as("only what it lacks of %d", all).isBetween(1, all - 1);
    put(650, 700);
    assertThat(hashes()).hasSize(1);
    awaitEqualFiles();
    assertThat(ends).isEmpty();
    told.clear();
    simulation.runFor(Duration.ofSeconds(5));
    assertThat(told).as("all is well").isEmpty();
  }

  @Test
  void a_damaged_table_of_the_leader_is_repaired_after_it_has_handed_over() {
    start(3);
    put(0, 600);
    var leader = leader();
    await("tables", () -> files(leader, ".sst").size() > 2);
    damageTable(leader);
    await("the repair", () -> heard("settled=STATE"));
    put(600, 650);
    assertThat(hashes()).hasSize(1);
    awaitEqualFiles();
    assertThat(ends).isEmpty();
  }

  @Test
  void a_state_that_cannot_be_opened_is_fetched_from_a_peer() {
    start(3);
    put(0, 600);
    var follower = follower();
    await("tables", () -> files(follower, ".sst").size() > 2);
    kill(follower);
    for (var table : files(follower, ".sst")) {
      int length = simulation.disk(follower).content(table).length;
      simulation.disk(follower).corrupt(table, length - 30, 0x40);
    }
    start(follower);
    await("its start", () -> nodes.containsKey(follower));
    assertThat(node(follower).defaultShard().replica().lacksState()).isTrue();
    put(600, 650);
    await("the repair", () -> heard("settled=STATE"));
    assertThat(hashes()).hasSize(1);
    awaitEqualFiles();
    assertThat(ends).isEmpty();
  }

  @Test
  void a_member_gets_the_alarms_that_it_missed_with_the_state() {
    start(3);
    put(0, 600);
    var follower = follower();
    kill(follower);
    var node = node(leader());
    Answer<List<Alarm>> raised =
        ask(
            "alarm",
            reply ->
                node.defaultShard().alarms().raise(new Alarm(node.id(), Alarm.NO_SPACE), reply));
    assertThat(raised.value()).hasSize(1);
    for (int i = 0; i < 500; i++) {
      var delete = new Operation.DeleteRange(Span.of(Bytes.of("key-%05d".formatted(i))), false);
      ask("delete " + i, (Reply<Answer<Result>> reply) -> node.defaultShard().write(delete, reply));
    }
    start(follower);
    await("the state", () -> simulation.marks().contains("replica/snapshot-installed"));
    assertThat(hashes()).hasSize(1);
    assertThat(node(follower).defaultShard().stateMachine().notices().alarms())
        .isEqualTo(raised.value());
  }

  @Test
  void a_leader_with_a_damaged_entry_continues_and_is_repaired() {
    start(3);
    put(0, 600);
    var follower = follower();
    kill(follower);
    put(600, 900);
    var leader = leader();
    start(follower);
    await("a state is sent", () -> simulation.marks().contains("snapshot/of-files"));
    for (var table : files(leader, ".sst")) {
      simulation.disk(leader).corrupt(table, 100, 0x40);
    }
    await("the damage", () -> heard("alarm=STATE"));
    await("the repair", () -> heard("settled=STATE"));
    put(900, 950);
    assertThat(hashes()).hasSize(1);
    awaitEqualFiles();
    assertThat(ends).isEmpty();
  }

  /// Damages the data of a follower, lets `read` meet it, and expects the repair.
  private void expectRepair(Consumer<Node> read) {
    scrubs = false;
    start(3);
    put(0, 600);
    var follower = follower();
    await("tables", () -> files(follower, ".sst").size() > 2);
    // Until no compaction takes the tables away.
    simulation.runFor(Duration.ofSeconds(5));
    for (var table : files(follower, ".sst")) {
      int length = simulation.disk(follower).content(table).length;
      for (int at = 100; at < length / 2; at += 700) {
        simulation.disk(follower).corrupt(table, at, 0x40);
      }
    }
    assertThat(told).isEmpty();
    read.accept(node(follower));
    await("the repair", () -> heard("settled=STATE"));
    put(600, 610);
    assertThat(hashes()).hasSize(1);
    assertThat(ends).isEmpty();
  }

  private final List<ErrorCode> refusals = new ArrayList<>();

  private <T> Reply<T> refused() {
    return Reply.from(_ -> {}, failure -> refusals.add(failure.code()));
  }

  @Test
  void a_hash_of_damaged_data_fails_and_begins_the_repair() {
    expectRepair(node -> node.defaultShard().hashKeyspace(0, refused()));
    assertThat(refusals).containsExactly(ErrorCode.CORRUPT);
  }

  @Test
  void a_snapshot_of_damaged_data_fails_and_begins_the_repair() {
    expectRepair(node ->
        node.defaultShard()
            .etcdSnapshots()
            .open(
                SnapshotScope.KEYSPACE,
                Reply.from(
                    stream -> stream.next(_ -> {}, failure -> refusals.add(failure.code())),
                    failure -> refusals.add(failure.code()))));
    assertThat(refusals).containsExactly(ErrorCode.CORRUPT);
  }

  @Test
  void a_watch_of_a_damaged_history_continues_after_the_repair() {
    var events = new ArrayList<Event>();
    expectRepair(node -> {
      var watch =
          node.defaultShard()
              .watch(
                  new WatchSink() {
                    @Override
                    public boolean ready() {
                      return true;
                    }

                    @Override
                    public void send(WatchAnswer answer) {
                      events.addAll(answer.events());
                    }
                  },
                  Caller.NOBODY);
      var keys = Span.prefix(Bytes.of("key-"));
      watch.create(new WatchRequest(keys, 1, 0, false, false, false, false, false));
    });
    await("all events", () -> events.size() == 610);
  }

  @Test
  void a_deletion_that_returns_damaged_pairs_begins_the_repair() {
    var delete = new Operation.DeleteRange(Span.prefix(Bytes.of("key-")), true);
    expectRepair(node -> node.defaultShard().write(delete, refused()));
    assertThat(refusals).hasSize(1);
  }

  @Test
  void a_change_that_needs_damaged_data_is_applied_after_the_repair() {
    expectRepair(_ -> {
      for (int i = 0; i < 600; i += 20) {
        var key = Bytes.of("key-%05d".formatted(i));
        var put = new Operation.Put(key, Bytes.EMPTY, 0, false, true, false);
        ask(
            "put " + i,
            (Reply<Answer<Result>> reply) -> node(leader()).defaultShard().write(put, reply));
      }
    });
  }

  @Test
  void a_purge_of_damaged_rows_is_applied_after_the_repair() {
    expectRepair(_ -> node(leader()).defaultShard().write(new Mutation.Compact(500), refused()));
    assertThat(refusals).isEmpty();
  }

  @Test
  void a_damaged_table_stops_a_single_node() {
    start(1);
    put(0, 600);
    await("tables", () -> files("n1", ".sst").size() > 2);
    damageTable("n1");
    await("the end", () -> !ends.isEmpty());
    assertThat(ends.getFirst()).isInstanceOf(CorruptionError.class).hasMessageContaining(".sst");
  }

  @Test
  void a_damaged_log_segment_is_trimmed_once_the_state_has_its_entries() {
    start(1);
    put(0, 1000);
    int more = 1000;
    while (files("n1", ".seg").size() < 2) {
      put(more++, more);
    }
    var segment = files("n1", ".seg").getFirst();
    simulation.disk("n1").corrupt(segment, 2000, 0x40);
    await("the repair", () -> heard("settled=LOG"));
    assertThat(files("n1", ".seg")).doesNotContain(segment);
    put(2000, 2050);
    kill("n1");
    start("n1");
    await("its start", () -> nodes.containsKey("n1"));
    put(2050, 2060);
    Answer<KeyspaceHash> hash =
        ask("hash", reply -> node("n1").defaultShard().hashKeyspace(0, reply));
    assertThat(hash.value().revision()).isEqualTo(more + 61);
    assertThat(ends).isEmpty();
  }
}
