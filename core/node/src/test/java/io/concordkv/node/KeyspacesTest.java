package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Workers;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.requests.NodeFrames;
import io.concordkv.raft.Role;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Keyspaces beside the default one, on three members.
final class KeyspacesTest {
  private static final List<String> NAMES = List.of("n0", "n1", "n2");

  private TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);

  /// Sends a change of the keyspaces and waits for the new map; throws a refusal.
  private ShardMap change(Consumer<Reply<ShardMap>> request) {
    var maps = new ArrayList<ShardMap>();
    var failures = new ArrayList<ConcordException>();
    request.accept(Reply.from(maps::add, failures::add));
    nodes.until("the change ends", () -> !maps.isEmpty() || !failures.isEmpty());
    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
    return maps.getFirst();
  }

  /// Creates a keyspace and waits until all members have its shard.
  private long create(One at, String name) {
    var map = change(reply -> at.node().keyspaces().create(name, KeyspaceSettings.DEFAULT, reply));
    var keyspace = Objects.requireNonNull(map.keyspace(name));
    long shard = map.shardsOf(keyspace.id()).getFirst().id();
    NAMES.forEach(each -> shard(nodes.one(each), shard));
    return shard;
  }

  /// The shard on a member, which may have to apply its log first.
  private HostedShard shard(One at, long id) {
    nodes.until("it has the shard", () -> at.node().hosted(id) != null);
    return Objects.requireNonNull(at.node().hosted(id));
  }

  private Result put(One at, long shard, String key) {
    var put = new Operation.Put(Bytes.of(key), Bytes.of("v"), 0, false, false, false);
    return nodes.<Result>ask(reply -> shard(at, shard).write(put, reply));
  }

  private List<String> keys(One at, long shard) {
    var all = RangeQuery.of(new Span(Bytes.of("\0"), Bytes.of("\0")));
    return nodes
        .<Result.Ranged>ask(reply -> shard(at, shard).range(all, false, reply))
        .pairs()
        .stream()
        .map(pair -> pair.key().toUtf8())
        .toList();
  }

  @Test
  void keyspaces_have_their_own_keys_and_revisions() {
    long a = create(nodes.one("n0"), "a");
    long b = create(nodes.one("n1"), "b");
    put(nodes.one("n0"), a, "x");
    put(nodes.one("n1"), a, "y");
    put(nodes.one("n2"), b, "z");
    nodes.put(nodes.one("n2"), "d");

    for (var name : NAMES) {
      assertThat(keys(nodes.one(name), a)).containsExactly("x", "y");
      assertThat(keys(nodes.one(name), b)).containsExactly("z");
      assertThat(keys(nodes.one(name), ShardMap.DEFAULT_SHARD)).containsExactly("d");
      assertThat(shard(nodes.one(name), a).stateMachine().store().revision()).isEqualTo(3);
      assertThat(shard(nodes.one(name), b).stateMachine().store().revision()).isEqualTo(2);
    }
  }

  @Test
  void a_drop_during_a_flush_leaves_no_directory() {
    var one = nodes.one("n0");
    long id = create(one, "a");
    put(one, id, "x");
    var replica = shard(one, id);
    var files = one.env().files();
    var finished = new AtomicBoolean();
    Supplier<Optional<Boolean>> flush =
        () -> {
          files.createDirectories(ShardSite.state(id));
          return finished.get() ? Optional.of(true) : Optional.empty();
        };
    replica.env.workers().runSteps(Workers.Lane.BACKGROUND, flush, replica.env.loop(), _ -> {});

    change(reply -> one.node().keyspaces().drop("a", reply));
    nodes.simulation.runFor(Duration.ofSeconds(2));
    finished.set(true);
    nodes.simulation.runFor(Duration.ofSeconds(2));

    assertThat(files.list("shards")).isEmpty();
  }

  @Test
  void a_drop_under_writes_leaves_no_open_file() {
    var lsm =
        LsmOptions.of(
            Map.of(
                "memtable-bytes",
                "16KiB",
                "level1-bytes",
                "64KiB",
                "table-bytes",
                "16KiB",
                "compression",
                "none"));
    var single = TestNodes.found(1, NodeConfig.DEFAULT.toBuilder().lsm(lsm).build());
    var node = single.one("n0").node();
    for (int round = 0; round < 15; round++) {
      long id = round + 2L;
      node.keyspaces().create("k" + id, KeyspaceSettings.DEFAULT, Reply.from(_ -> {}, _ -> {}));
      single.until(
          "it leads",
          () ->
              node.hosted().stream()
                  .anyMatch(each -> each.id() == id && each.status().leader() != 0));
      var replica = Objects.requireNonNull(node.hosted(id));
      replica.env.files().createDirectories(ShardSite.state(id));
      // As the output of a compaction that takes many steps.
      var _ = replica.env.files().open(ShardSite.state(id) + "/unfinished", FileSystem.Mode.CREATE);
      for (int i = 0; node.hosted(id) != null; i++) {
        var put =
            new Operation.Put(
                Bytes.of("k" + i % 50), Bytes.wrap(new byte[3000]), 0, false, false, false);
        replica.write(put, Reply.from(_ -> {}, _ -> {}));
        if (i == 20 + 3 * round) {
          node.keyspaces().drop("k" + id, Reply.from(_ -> {}, _ -> {}));
        }
        single.simulation.runFor(Duration.ofMillis(1));
      }
      replica.parts.repair.readFailed(new CorruptionError("a late read misses its table"));
    }
    single.simulation.runFor(Duration.ofSeconds(2));

    assertThat(single.simulation.disk("n0").openFiles("shards/")).isZero();
  }

  @Test
  void a_start_deletes_the_state_that_an_interrupted_drop_has_left_and_nothing_else() {
    var one = nodes.one("n0");
    long id = create(one, "a");
    change(reply -> one.node().keyspaces().drop("a", reply));
    nodes.simulation.runFor(Duration.ofSeconds(2));
    var kept = List.of("shards/" + id + "/snapshots", "shards/other", ShardSite.state(99));
    kept.forEach(one.env().files()::createDirectories);
    one.env().files().createDirectories(ShardSite.state(id));

    nodes.stop("n0");
    var files = nodes.start("n0").env().files();
    nodes.simulation.runFor(Duration.ofSeconds(2));

    assertThat(files.exists(ShardSite.state(id))).isFalse();
    assertThat(kept).allMatch(files::exists);
  }

  @Test
  void the_shards_of_a_keyspace_are_spread_over_the_members_and_divide_its_quota() {
    var settings = KeyspaceSettings.DEFAULT.withReplicas(1).withQuotaBytes(1000);
    var by = Partitioning.hashed(HashInput.KEY, 0);
    var keyspaces = nodes.one("n0").node().keyspaces();
    var map = change(reply -> keyspaces.create("s", settings, by, 6, reply));
    var shards = map.shardsOf(Objects.requireNonNull(map.keyspace("s")).id());
    for (var name : NAMES) {
      var own = nodes.one(name).node();
      assertThat(shards.stream().filter(each -> each.placement().contains(own.id()))).hasSize(2);
      for (var shard : shards) {
        if (shard.placement().contains(own.id())) {
          var hosted = shard(nodes.one(name), shard.id());
          nodes.until("it has its part of the quota", () -> hosted.quotaBytes() == 167);
        }
      }
    }

    map = change(reply -> keyspaces.alter("s", each -> each.withReplicas(3), reply));
    assertThat(map.shardsOf(shards.getFirst().keyspace()))
        .allSatisfy(shard -> assertThat(shard.placement()).hasSize(3));
    map = change(reply -> keyspaces.drop("s", reply));
    assertThat(map.shards()).hasSize(1);
  }

  /// Also before the first periodic work of the new shard.
  @Test
  void a_quota_counts_every_overwritten_value() {
    var large =
        new Operation.Put(Bytes.of("k"), Bytes.wrap(new byte[9000]), 0, false, false, false);
    for (int i = 0; i < 5; i++) {
      var name = "small-" + i;
      var node = nodes.one("n0").node();
      var settings = KeyspaceSettings.DEFAULT.withQuotaBytes(20_000);
      var map = change(reply -> node.keyspaces().create(name, settings, reply));
      long id = map.shardsOf(Objects.requireNonNull(map.keyspace(name)).id()).getFirst().id();
      var shard = shard(nodes.one("n0"), id);
      for (int fits = 0; fits < 2; fits++) {
        nodes.<Result>ask(reply -> shard.write(large, reply));
      }
      assertThatThrownBy(() -> nodes.<Result>ask(reply -> shard.write(large, reply)))
          .isInstanceOfSatisfying(
              ConcordException.class,
              refusal -> assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE));
    }
  }

  @Test
  void many_clients_of_all_members_create_keyspaces_at_once() {
    var maps = new ArrayList<ShardMap>();
    var failures = new ArrayList<ErrorCode>();
    Reply<ShardMap> reply = Reply.from(maps::add, failed -> failures.add(failed.code()));
    for (int i = 0; i < 150; i++) {
      var keyspaces = nodes.one(NAMES.get(i % 3)).node().keyspaces();
      keyspaces.create("store-" + i, KeyspaceSettings.DEFAULT, reply);
      if (i % 30 == 0) {
        keyspaces.create("store-" + i, KeyspaceSettings.DEFAULT, reply);
        keyspaces.drop("store-" + i, reply);
      }
    }
    nodes.until("all are answered", () -> maps.size() + failures.size() == 160);

    assertThat(failures)
        .containsExactly(
            Stream.generate(() -> ErrorCode.KEYSPACE_EXISTS).limit(5).toArray(ErrorCode[]::new));
    var last = maps.stream().max(Comparator.comparingLong(ShardMap::version)).orElseThrow();
    assertThat(last.keyspaces()).hasSize(1 + 145);
    assertThat(last.version()).isLessThan(40);
  }

  @Test
  void keyspaces_survive_a_restart_of_all_members() {
    long a = create(nodes.one("n0"), "a");
    put(nodes.one("n0"), a, "x");
    NAMES.forEach(nodes::kill);
    NAMES.forEach(nodes::start);

    for (var name : NAMES) {
      assertThat(keys(nodes.one(name), a)).containsExactly("x");
    }
    put(nodes.one("n0"), a, "y");
    assertThat(keys(nodes.one("n1"), a)).containsExactly("x", "y");
  }

  @Test
  void a_dropped_keyspace_leaves_no_data_behind() {
    long a = create(nodes.one("n0"), "a");
    put(nodes.one("n0"), a, "x");
    nodes.kill("n2");
    change(reply -> nodes.one("n0").node().keyspaces().drop("a", reply));
    nodes.start("n2");
    nodes.until(
        "nobody has it",
        () -> NAMES.stream().allMatch(each -> nodes.one(each).node().hosted(a) == null));
    nodes.settle();
    for (var name : NAMES) {
      assertThat(nodes.one(name).env.files().exists("shards/" + a + "/state/CURRENT")).isFalse();
    }

    long again = create(nodes.one("n1"), "a");
    assertThat(again).isNotEqualTo(a);
    assertThat(keys(nodes.one("n2"), again)).isEmpty();
    NAMES.forEach(nodes::kill);
    NAMES.forEach(nodes::start);
    assertThat(keys(nodes.one("n2"), again)).isEmpty();
  }

  private void place(String keyspace, long shard, String... names) {
    var ids = Stream.of(names).map(name -> nodes.one(name).node().id()).toList();
    change(reply -> nodes.one("n0").node().keyspaces().place(keyspace, ids, reply));
    awaitReplicas(shard, names);
  }

  private void awaitReplicas(long shard, String... names) {
    var ids = Stream.of(names).map(name -> nodes.one(name).node().id()).toList();
    nodes.until(
        "exactly these have it: " + List.of(names),
        () ->
            NAMES.stream()
                .allMatch(name -> {
                  var here = nodes.one(name).node().hosted(shard);
                  var voters = new TreeSet<>(ids);
                  return List.of(names).contains(name)
                      ? here != null
                          && here.replica().status().configuration().voters().equals(voters)
                          && !here.replica().status().configuration().joint()
                      : here == null;
                }));
  }

  @Test
  void a_replica_moves_away_and_returns_with_all_data() {
    long a = create(nodes.one("n0"), "a");
    put(nodes.one("n0"), a, "x");
    place("a", a, "n0", "n1");
    put(nodes.one("n0"), a, "y");
    place("a", a, "n1", "n2");
    put(nodes.one("n2"), a, "z");
    place("a", a, "n0");
    assertThat(keys(nodes.one("n0"), a)).containsExactly("x", "y", "z");
    place("a", a, "n2");
    place("a", a, "n0", "n1", "n2");

    for (var name : NAMES) {
      assertThat(keys(nodes.one(name), a)).containsExactly("x", "y", "z");
    }
  }

  @Test
  void a_returned_replica_deletes_the_state_that_an_interrupted_removal_left() {
    long a = create(nodes.one("n0"), "a");
    put(nodes.one("n0"), a, "x");
    shard(nodes.one("n2"), a).stateMachine().flushAlone();
    var disk = nodes.simulation.disk("n2");
    Predicate<String> isState = path -> path.startsWith(ShardSite.state(a));
    nodes.until(
        "a table",
        () -> disk.paths().stream().anyMatch(isState.and(path -> path.endsWith(".sst"))));
    nodes.settle();
    var state = new TreeMap<String, byte[]>();
    disk.paths().stream().filter(isState).forEach(path -> state.put(path, disk.content(path)));
    place("a", a, "n0", "n1");

    nodes.settle();
    var files = nodes.one("n2").env.files();
    files.createDirectories(ShardSite.state(a));
    state.forEach((path, content) -> {
      try (var file = files.open(path, FileSystem.Mode.CREATE)) {
        file.write(0, ByteBuffer.wrap(content));
      }
    });
    place("a", a, "n0", "n1", "n2");
    assertThat(keys(nodes.one("n2"), a)).containsExactly("x");
  }

  @Test
  void a_returned_replica_can_be_removed_by_the_same_leader() {
    long a = create(nodes.one("n0"), "a");
    put(nodes.one("n0"), a, "x");
    place("a", a, "n0", "n1");
    place("a", a, "n0", "n1", "n2");
    place("a", a, "n0", "n1");
    assertThat(keys(nodes.one("n1"), a)).containsExactly("x");
  }

  @Test
  void a_returned_replica_ignores_a_delayed_request_for_its_removal() {
    long a = create(nodes.one("n0"), "a");
    put(nodes.one("n0"), a, "x");
    place("a", a, "n0", "n1");
    long removedIn = nodes.one("n2").node().removedIn(a);
    for (int i = 0; i < 4; i++) {
      changeLeader(a, "n0", "n1");
    }
    long term = shard(nodes.one("n0"), a).term();
    assertThat(term).isGreaterThan(removedIn + 2);
    place("a", a, "n0", "n1", "n2");
    long tombstone = nodes.one("n2").node().removedIn(a);

    nodes.send("n0", "n2", NodeFrames.removeReplica(a, term - 1, true));
    nodes.settle();
    assertThat(nodes.one("n2").node().removedIn(a)).isEqualTo(tombstone);
    assertThat(keys(nodes.one("n2"), a)).containsExactly("x");
  }

  /// The request for the removal is late. Another one has removed the replica meanwhile.
  @Test
  void a_node_returns_after_the_term_in_which_the_leader_told_it_to_leave() {
    long a = create(nodes.one("n0"), "a");
    put(nodes.one("n0"), a, "x");
    place("a", a, "n0", "n1");
    nodes.one("n2").deaf = true;
    changeLeader(a, "n0", "n1");
    var leader = leads("n0", a) ? "n0" : "n1";
    nodes.settle();
    long term = shard(nodes.one(leader), a).term();
    nodes.send("n2", leader, NodeFrames.replicaRemoved(a, 0));
    nodes.simulation.runFor(Duration.ofMillis(500));
    nodes.one("n2").deaf = false;
    place("a", a, "n0", "n1", "n2");
    long tombstone = nodes.one("n2").node().removedIn(a);

    nodes.send(leader, "n2", NodeFrames.removeReplica(a, term, true));
    nodes.settle();
    assertThat(nodes.one("n2").node().removedIn(a)).isEqualTo(tombstone);
    assertThat(keys(nodes.one("n2"), a)).containsExactly("x");
  }

  /// Transfers the leadership of a shard between its two members.
  private void changeLeader(long shard, String one, String other) {
    nodes.settle();
    var from = leads(one, shard) ? one : other;
    var to = from.equals(one) ? other : one;
    Reply<Header> ignored = Reply.from(_ -> {}, _ -> {});
    shard(nodes.one(from), shard).moveLeader(nodes.one(to).node().id(), ignored);
    nodes.until("the other one leads", () -> leads(to, shard));
  }

  private boolean leads(String name, long shard) {
    return shard(nodes.one(name), shard).replica().status().role() == Role.LEADER;
  }

  private void alterReplicas(String keyspace, int replicas) {
    UnaryOperator<KeyspaceSettings> settings = each -> each.withReplicas(replicas);
    change(reply -> nodes.one("n0").node().keyspaces().alter(keyspace, settings, reply));
  }

  @Test
  void a_changed_number_of_replicas_moves_the_data() {
    long a = create(nodes.one("n0"), "a");
    put(nodes.one("n0"), a, "x");
    alterReplicas("a", 1);
    nodes.until(
        "one member has it",
        () -> NAMES.stream().filter(each -> nodes.one(each).node().hosted(a) != null).count() == 1);
    alterReplicas("a", 0);
    awaitReplicas(a, "n0", "n1", "n2");

    for (var name : NAMES) {
      assertThat(keys(nodes.one(name), a)).containsExactly("x");
    }
  }

  @Test
  void the_first_keyspace_of_each_kind_needs_only_a_quorum() {
    nodes.kill("n2");
    var keyspaces = nodes.one("n0").node().keyspaces();
    change(reply -> keyspaces.create("a", KeyspaceSettings.DEFAULT, reply));
    var by = Partitioning.hashed(HashInput.KEY, 0);
    change(reply -> keyspaces.create("s", KeyspaceSettings.DEFAULT, by, 2, reply));
    var map = change(reply -> keyspaces.markClosed("a", reply));
    assertThat(map.hasClosedKeyspaces()).isTrue();
    assertThat(map.keyspaces()).hasSize(3);
  }

  @Test
  void a_refused_change_names_its_cause() {
    create(nodes.one("n0"), "a");
    var keyspaces = nodes.one("n1").node().keyspaces();
    refused(
        ErrorCode.KEYSPACE_EXISTS, reply -> keyspaces.create("a", KeyspaceSettings.DEFAULT, reply));
    refused(ErrorCode.KEYSPACE_NOT_FOUND, reply -> keyspaces.drop("b", reply));
    refused(ErrorCode.DEFAULT_KEYSPACE, reply -> keyspaces.drop("default", reply));
  }

  private void refused(ErrorCode why, Consumer<Reply<ShardMap>> request) {
    assertThatThrownBy(() -> change(request))
        .isInstanceOfSatisfying(
            ConcordException.class, refusal -> assertThat(refusal.code()).isEqualTo(why));
  }
}
