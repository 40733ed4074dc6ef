package io.concordkv.node.sharded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.AsUser;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.UnsafeRecovery;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.cluster.ShardedLeaseIds;
import io.concordkv.node.cluster.SplitPlans;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.FinalizeUpgrade;
import io.concordkv.node.protocol.ClusterFeature;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Splits, leases and permissions of a sharded keyspace when members fail or lack room.
final class GrowingShardsTest {
  private static final String NAME = "orders";
  private static final long FIRST = 2;

  private final List<String> log = new ArrayList<>();
  private TestNodes nodes = TestNodes.found(1, NodeConfig.DEFAULT);

  private Node node() {
    return nodes.one("n0").node();
  }

  private ShardMap map() {
    return node().defaultShard().stateMachine().shardMap();
  }

  private ShardRouter router() {
    var keyspace = Objects.requireNonNull(map().keyspace(NAME));
    return new ShardRouter(keyspace, map().shardsOf(keyspace.id()));
  }

  private HostedShard replica(long shard) {
    nodes.until("it opens", () -> node().hosted(shard) != null);
    return Objects.requireNonNull(node().hosted(shard));
  }

  private void create(int shards) {
    node().splits().observe(log::add);
    node()
        .keyspaces()
        .create(
            NAME,
            KeyspaceSettings.DEFAULT,
            Partitioning.hashed(HashInput.TAG, 0),
            shards,
            expected());
    nodes.simulation.runFor(Duration.ofSeconds(3));
  }

  private static <T> Reply<T> expected() {
    return Reply.ofCluster(
        _ -> {},
        why -> {
          throw why;
        });
  }

  private void put(String key, long lease) {
    var shard = replica(router().shard(Bytes.of(key)).id());
    nodes.<Result>ask(reply ->
        shard.write(
            new Operation.Put(Bytes.of(key), Bytes.EMPTY, lease, false, false, false), reply));
  }

  private long keys() {
    return router().all().stream()
        .mapToLong(
            shard -> replica(shard.id()).stateMachine().store().count(Span.prefix(Bytes.EMPTY)))
        .sum();
  }

  private void splitUntilFrozen() {
    var split = replica(FIRST).stateMachine().tables().split();
    node().splits().begin(FIRST, expected());
    nodes.until("it freezes", () -> !split.serves());
  }

  @Test
  void a_frozen_shard_serves_again_after_a_cancellation_and_its_next_split_outlasts_a_crash() {
    create(1);
    put("a", 0);
    splitUntilFrozen();
    node().splits().cancel(FIRST, expected());
    assertThatThrownBy(() -> put("b", 0)).hasMessage(ErrorCode.SHARD_IS_SPLIT.message());
    nodes.until("it serves", replica(FIRST).stateMachine().tables().split()::serves);
    put("c", 0);
    splitUntilFrozen();
    nodes.kill("n0");
    nodes.start("n0");
    nodes.until("it is replaced", () -> map().wasDropped(FIRST) && node().hosted(FIRST) == null);
    assertThat(keys()).isEqualTo(2);
  }

  @Test
  void the_keys_of_a_lease_outlast_a_split_while_it_is_renewed_and_then_expire() {
    create(2);
    long lease = ShardedLeaseIds.of(0);
    nodes.<Result>ask(reply -> replica(FIRST).grantLease(lease, 5, reply));
    IntStream.range(0, 20).forEach(i -> put("key" + i, lease));
    node().splits().begin(FIRST, expected());
    for (int i = 0; i < 10; i++) {
      nodes.simulation.runFor(Duration.ofSeconds(3));
      assertThat(
              nodes.<Long>ask(reply -> replica(router().home(lease).id()).keepAlive(lease, reply)))
          .isEqualTo(5);
    }
    nodes.simulation.runFor(Duration.ofMillis(4900));
    assertThat(router().all()).hasSize(3);
    assertThat(keys()).isEqualTo(20);
    nodes.simulation.runFor(Duration.ofSeconds(2));
    assertThat(keys()).isZero();
  }

  private long remainingSeconds(long lease) {
    return replica(router().home(lease).id()).stateMachine().lessor().remainingSeconds(lease);
  }

  private void splitCompletely() {
    node().splits().begin(FIRST, expected());
    nodes.until("it is replaced", () -> map().wasDropped(FIRST));
    nodes.simulation.runFor(Duration.ofSeconds(1));
  }

  @Test
  void a_lease_keeps_its_remaining_time_in_a_split() {
    long lease = spreadLease();
    nodes.simulation.runFor(Duration.ofSeconds(45));
    long before = remainingSeconds(lease);
    splitCompletely();
    assertThat(remainingSeconds(lease)).isBetween(before - 2, before + 15);
    nodes.kill("n0");
    nodes.start("n0");
    nodes.simulation.runFor(Duration.ofSeconds(5));
    assertThat(remainingSeconds(lease)).isBetween(before - 7, before + 15);
  }

  @Test
  void a_renewal_during_a_split_replaces_the_recorded_time() {
    long lease = spreadLease();
    nodes.simulation.runFor(Duration.ofSeconds(45));
    var split = replica(FIRST).stateMachine().tables().split();
    node().splits().begin(FIRST, expected());
    nodes.until("it copies", split::isRunning);
    nodes.<Long>ask(reply -> replica(FIRST).keepAlive(lease, reply));
    nodes.until("it is replaced", () -> map().wasDropped(FIRST));
    nodes.simulation.runFor(Duration.ofSeconds(1));
    assertThat(remainingSeconds(lease)).isGreaterThan(595);
  }

  /// Release 1.2 would take a recorded time for the last row of the copy.
  @Test
  void a_split_copies_no_remaining_time_before_the_upgrade_is_finalized() {
    var held = new MemberRules(true, 1, 0, MemberRules.REPLACE_AFTER, null, 0, false);
    nodes = TestNodes.of(1, NodeConfig.builder().members(held).build());
    nodes.startUpgraded("n0");
    nodes.settle();
    nodes.leader().submitWithoutGate(new FinalizeUpgrade(ClusterFeature.RESULT_ARCHIVE));
    nodes.simulation.runFor(Duration.ofSeconds(1));
    long lease = spreadLease();
    assertThat(replica(FIRST).stateMachine().tables().leaseTimes().all()).containsKey(lease);
    splitCompletely();
    assertThat(remainingSeconds(lease)).isGreaterThan(595);
  }

  /// A half knows a lease from its keys before it knows the TTL.
  @Test
  void the_leader_of_an_incomplete_half_records_no_remaining_time() {
    var small = BackgroundLimits.builder().snapshotChunkBytes(1024).build();
    nodes = TestNodes.found(1, NodeConfig.builder().background(small).build());
    create(1);
    long lease = ShardedLeaseIds.of(0);
    for (long id = lease; id < lease + 200; id++) {
      long each = id;
      nodes.<Result>ask(reply -> replica(FIRST).grantLease(each, 600, reply));
    }
    IntStream.range(0, 8).forEach(i -> put("key" + i, lease));
    nodes.<Long>ask(reply -> replica(FIRST).keepAlive(lease, reply));
    node().splits().begin(FIRST, expected());
    var half = replica(FIRST + 1);
    var state = half.stateMachine();
    nodes.until("it has a key", () -> state.store().lease(lease) != null);
    // As an election does.
    state.restartLeases();
    nodes.until(
        "it has the TTL",
        () -> Objects.requireNonNull(state.store().lease(lease)).ttlSeconds() > 0);
    assertThat(state.tables().split().isFilled()).isFalse();
    half.moveLeader(node().id(), expected());
    nodes.until("it is replaced", () -> map().wasDropped(FIRST));
    nodes.simulation.runFor(Duration.ofSeconds(10));
    assertThat(keys()).isEqualTo(8);
  }

  /// Returns a long lease with keys in two shards. Its home is the first one.
  private long spreadLease() {
    create(2);
    long lease = ShardedLeaseIds.of(0);
    nodes.<Result>ask(reply -> replica(FIRST).grantLease(lease, 600, reply));
    IntStream.range(0, 8).forEach(i -> put("key" + i, lease));
    nodes.simulation.runFor(Duration.ofSeconds(15));
    return lease;
  }

  @Test
  void a_repeated_revocation_ends_the_copies_that_the_first_one_has_missed() {
    var revoke = new Mutation.RevokeLease(spreadLease());
    nodes.one("n0").env().stallLog(Duration.ofSeconds(10));
    assertThatThrownBy(() -> nodes.<Result>ask(reply -> replica(FIRST).write(revoke, reply)))
        .hasMessageContaining("timed out");
    nodes.simulation.runFor(Duration.ofSeconds(5));

    assertThatThrownBy(() -> nodes.<Result>ask(reply -> replica(FIRST).write(revoke, reply)))
        .hasMessageContaining("lease not found");

    assertThat(keys()).isZero();
  }

  @Test
  void a_revocation_waits_for_an_overloaded_shard_with_a_copy() {
    nodes = TestNodes.found(1, NodeConfig.builder().maxPending(4).build());
    var revoke = new Mutation.RevokeLease(spreadLease());
    var busy = replica(FIRST + 1);
    nodes.one("n0").env().slowLog(Duration.ofMillis(50));
    IntStream.range(0, 4).forEach(_ -> occupy(busy, 10));

    nodes.<Result>ask(reply -> replica(FIRST).write(revoke, reply));

    assertThat(keys()).isZero();
  }

  private static void occupy(HostedShard shard, int writes) {
    if (writes > 0) {
      shard.submit(new Command.SetDowngrade(""), () -> occupy(shard, writes - 1), _ -> {});
    }
  }

  @Test
  void a_lease_in_its_last_second_accepts_keys_in_other_shards_and_keeps_them_if_renewed() {
    create(2);
    long lease = ShardedLeaseIds.of(0);
    var home = replica(router().home(lease).id());
    nodes.<Result>ask(reply -> home.grantLease(lease, 5, reply));
    nodes.simulation.runFor(Duration.ofMillis(4200));
    IntStream.range(0, 8).forEach(i -> put("key" + i, lease));
    assertThat(home.stateMachine().store().count(Span.prefix(Bytes.EMPTY))).isLessThan(8);
    nodes.<Long>ask(reply -> home.keepAlive(lease, reply));
    nodes.simulation.runFor(Duration.ofSeconds(4));
    assertThat(keys()).isEqualTo(8);
    nodes.<Result>ask(reply -> home.write(new Mutation.RevokeLease(lease), reply));
    assertThat(keys()).isZero();
  }

  @Test
  void a_split_without_the_memory_for_its_halves_is_cancelled() {
    nodes = TestNodes.found(1, NodeConfig.DEFAULT, 32 << 20);
    create(1);
    assertThatThrownBy(() -> IntStream.range(0, 10_000).forEach(i -> put(i + "k".repeat(8000), 0)))
        .hasMessageContaining("no memory");
    long before = keys();
    node().splits().begin(FIRST, expected());
    nodes.until("it ends", () -> !log.isEmpty());
    assertThat(log.getFirst()).contains("no room for the halves");
    assertThat(keys()).isEqualTo(before);
    assertThat(replica(FIRST).stateMachine().notices().isFull()).isFalse();
  }

  @Test
  void a_split_that_writes_outrun_is_cancelled() {
    nodes =
        TestNodes.found(
            1,
            NodeConfig.builder()
                .background(BackgroundLimits.builder().snapshotChunkBytes(1).build())
                .build());
    create(1);
    var parent = replica(FIRST);
    var write = new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 0, false, false, false);
    node().splits().begin(FIRST, expected());
    for (int round = 0; round < 1000 && log.isEmpty(); round++) {
      IntStream.range(0, 20).forEach(_ -> parent.write(write, expected()));
      put("k", 0);
      nodes.pause("n0", Duration.ofSeconds(1));
      nodes.simulation.runFor(Duration.ofSeconds(1));
    }
    assertThat(log.getFirst()).contains("write faster");
  }

  @Test
  void keys_with_one_tag_cause_no_automatic_split() {
    nodes =
        TestNodes.found(
            1,
            NodeConfig.builder()
                .members(new MemberRules(true, 1, 0, MemberRules.REPLACE_AFTER, null, 1000, true))
                .build());
    create(1);
    IntStream.range(0, 30).forEach(i -> put("{ann}" + i, 0));
    nodes.until("it reports", () -> !log.isEmpty());
    assertThat(log.getFirst()).contains("nearly all keys");
  }

  @Test
  void a_member_that_misses_changes_of_users_admits_only_root_after_five_seconds() {
    nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    var permission = new RolePermission(RolePermission.READ, Span.of(Bytes.of("k")));
    for (var change :
        List.of(
            new AuthChange.AddUser("ann", PasswordHash.NONE, true),
            new AuthChange.AddRole("r"),
            new AuthChange.GrantRole("ann", "r"),
            new AuthChange.GrantIn(NAME, new AuthChange.GrantPermission("r", permission)),
            new AuthChange.ResetRoot(PasswordHash.NONE))) {
      node().defaultShard().accounts().change(change, expected());
      nodes.simulation.runFor(Duration.ofSeconds(1));
    }
    var member = nodes.follower();
    assertThat(admits(member, "ann")).isTrue();
    nodes.deafen(nodes.name(member));
    assertThat(admits(member, "ann")).isTrue();
    nodes.simulation.runFor(Duration.ofSeconds(3));
    assertThat(admits(member, "ann")).isFalse();
    assertThat(admits(member, "root")).isTrue();
  }

  /// Takes one second.
  private boolean admits(TestNodes.One member, String user) {
    var admitted = new AtomicBoolean();
    member
        .node()
        .defaultShard()
        .access()
        .requirePermissionIn(
            NAME,
            false,
            new AsUser<>(Reply.from(_ -> {}, _ -> {}), AsUser.certificate(user)),
            () -> admitted.set(true));
    nodes.simulation.runFor(Duration.ofSeconds(1));
    return admitted.get();
  }

  @Test
  void splits_keep_the_limit_of_indexes_times_shards() {
    var map =
        map()
            .with(
                map()
                    .create(
                        NAME,
                        KeyspaceSettings.DEFAULT,
                        Partitioning.hashed(HashInput.KEY, 0),
                        Collections.nCopies(15, List.of(node().id()))));
    int keyspace = Objects.requireNonNull(map.keyspace(NAME)).id();
    for (int i = 0; i < 64; i++) {
      map =
          map.with(
              map.declarations()
                  .put(
                      new Declaration(
                          keyspace, Declaration.Kind.INDEX, "i" + i, i, Bytes.of("m"))));
    }
    var full = map.with(SplitPlans.begin(map, FIRST));
    assertThatThrownBy(() -> SplitPlans.begin(full, FIRST + 1))
        .hasMessageContaining("1,024 indexes");
  }

  @Test
  void a_half_that_was_recovered_from_an_incomplete_replica_is_reported() {
    nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    create(1);
    put("a", 0);
    var survivor =
        Stream.of("n1", "n2")
            .filter(
                name -> nodes.one(name).node().id() != replica(FIRST).replica().status().leader())
            .findFirst()
            .orElseThrow();
    nodes.deafen(survivor, FIRST + 1);
    node().splits().begin(FIRST, expected());
    var state = nodes.one(survivor).node().defaultShard().stateMachine();
    nodes.until("it is split", () -> state.shardMap().wasDropped(FIRST));
    long cluster = node().cluster();
    List.of("n0", "n1", "n2").forEach(nodes::stop);
    var done = new AtomicBoolean();
    UnsafeRecovery.run(
        nodes.simulation.env(survivor), NodeConfig.DEFAULT, cluster, "test", _ -> done.set(true));
    nodes.until("it is recovered", done::get);
    log.clear();
    nodes.start(survivor).node().splits().observe(log::add);
    nodes.settle();
    var half = Objects.requireNonNull(nodes.one(survivor).node().hosted(FIRST + 1));
    assertThat(half.stateMachine().tables().split().isFilled()).isFalse();
    assertThat(half.replica().status().leader()).isNotZero();
    assertThat(log).singleElement().asString().contains("shard 3 of keyspace orders", "--replace");
  }
}
