package io.concordkv.node.transaction;

import static io.concordkv.node.transaction.TestKeyspaces.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.TestNodes;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.UnsafeRecovery;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.node.transaction.TestKeyspaces.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Transactions that are in progress when replicas are lost for good.
final class LostShardTest {
  private static final Duration ELECTIONS = Duration.ofSeconds(5);

  private final TestKeyspaces cluster = new TestKeyspaces(NodeConfig.DEFAULT);
  private final TestNodes nodes = cluster.nodes;

  private <T> Object outcome(Consumer<Reply<T>> call) {
    var ends = new ArrayList<Object>();
    call.accept(Reply.from(ends::add, ends::add));
    nodes.until("the call ends", () -> !ends.isEmpty());
    return ends.getFirst();
  }

  private void begin(CommitRequest.Part... parts) {
    var request = cluster.request(parts);
    nodes.one("n0").node().transactions().commit(request, Reply.from(_ -> {}, _ -> {}));
  }

  private static HostedShard replica(One one, Store store) {
    return Objects.requireNonNull(one.node().hosted(store.shard()));
  }

  private static StoredTransactions state(One one, Store store) {
    return replica(one, store).stateMachine().transactions();
  }

  /// Creates a keyspace with three shards, each with one replica on another member. It gets
  /// transactions only later, so it coordinates them.
  private List<Store> createSharded() {
    var settings = KeyspaceSettings.DEFAULT.withReplicas(1);
    var by = Partitioning.hashed(HashInput.KEY, 0);
    var keyspaces = nodes.one("n0").node().keyspaces();
    var _ = this.<ShardMap>outcome(reply -> keyspaces.create("sharded", settings, by, 3, reply));
    var map =
        (ShardMap)
            this.<ShardMap>outcome(
                reply -> keyspaces.alter("sharded", it -> it.withTransactions(true), reply));
    int id = Objects.requireNonNull(map.keyspace("sharded")).id();
    nodes.simulation.runFor(ELECTIONS);
    return map.shardsOf(id).stream().map(shard -> new Store(id, shard.id())).toList();
  }

  private static CommitRequest.Part inAllShards(int keyspace) {
    var writes =
        IntStream.range(0, 12)
            .<Operation>mapToObj(
                i -> new Operation.Put(Bytes.of("k" + i), Bytes.of("1"), 0, false, false, false))
            .toList();
    return new CommitRequest.Part(keyspace, Principal.NOBODY, List.of(), List.of(), writes);
  }

  private long count(Store store, String key) {
    var replica = replica(cluster.leader(store), store);
    var query = RangeQuery.of(Span.of(Bytes.of(key)));
    return nodes.<Result.Ranged>ask(reply -> replica.range(query, false, reply)).count();
  }

  @Test
  void a_keyspace_can_be_dropped_although_its_lost_shard_never_learns_an_outcome() {
    var plain = cluster.create("plain");
    var shards = createSharded();
    var coordinator = cluster.leader(shards.getLast());
    var lost = nodes.name(cluster.leader(shards.getFirst()));
    begin(put(plain, "x", "1"), inAllShards(shards.getFirst().keyspace()));
    nodes.until("it is decided", () -> !state(coordinator, shards.getLast()).records().isEmpty());
    nodes.kill(lost);
    nodes.simulation.runFor(ELECTIONS);
    assertThat(state(coordinator, shards.getLast()).records()).hasSize(1);

    assertThat(
            this.<ShardMap>outcome(reply -> coordinator.node().keyspaces().drop("sharded", reply)))
        .isInstanceOf(ShardMap.class);
    assertThat(count(plain, "x")).isOne();
  }

  @Test
  void an_unsafe_recovery_names_the_keyspaces_that_it_leaves_out() {
    var _ = cluster.create("everywhere");
    var _ = createSharded();
    long id = nodes.one("n0").node().cluster();
    List.of("n0", "n1", "n2").forEach(nodes::kill);
    var done = new ArrayList<UnsafeRecovery.Done>();
    UnsafeRecovery.run(nodes.simulation.env("n0"), NodeConfig.DEFAULT, id, "me", done::add);
    nodes.until("it is durable", () -> !done.isEmpty());

    assertThat(done.getFirst().lost()).containsExactly("sharded");
  }

  @ParameterizedTest
  @ValueSource(strings = {"n0", "n1", "n2"})
  void prepared_keys_become_free_after_an_unsafe_recovery(String survivor) {
    var a = cluster.create("a");
    var b = cluster.create("b");
    long id = nodes.one("n0").node().cluster();
    begin(put(a, "x", "1"), put(b, "x", "1"));
    nodes.until("it is prepared", () -> state(nodes.one(survivor), a).hasIntents());
    List.of("n0", "n1", "n2").forEach(nodes::kill);
    var done = new ArrayList<UnsafeRecovery.Done>();
    UnsafeRecovery.run(nodes.simulation.env(survivor), NodeConfig.DEFAULT, id, "me", done::add);
    nodes.until("it is durable", () -> !done.isEmpty());

    var alone = nodes.start(survivor);
    assertThat(count(a, "x")).isEqualTo(count(b, "x"));
    var next = cluster.request(put(a, "x", "2"), put(b, "x", "2"));
    assertThat(
            this.<CommitOutcome>outcome(reply -> alone.node().transactions().commit(next, reply)))
        .isInstanceOf(CommitOutcome.Committed.class);
  }
}
