package io.concordkv.node.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.txn.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Three members with an ordered keyspace of three shards, which are numbered from 0.
final class OrderedNodes {
  static final String NAME = "ordered";
  static final RangeQuery ALL = RangeQuery.of(Span.prefix(Bytes.EMPTY));

  final TestNodes nodes;
  final ShardRouter router;
  final long sequencer;

  OrderedNodes(NodeConfig config) {
    nodes = TestNodes.found(3, config);
    var settings = KeyspaceSettings.DEFAULT.withTransactions(true);
    ShardMap map =
        call(reply ->
            node()
                .keyspaces()
                .createOrdered(NAME, settings, Partitioning.hashed(HashInput.KEY, 0), 3, reply));
    var keyspace = Objects.requireNonNull(map.keyspace(NAME));
    router = new ShardRouter(keyspace, map.shardsOf(keyspace.id()));
    sequencer = Objects.requireNonNull(map.sequencerOf(keyspace.id())).id();
    run(Duration.ofSeconds(5));
  }

  void run(Duration time) {
    nodes.simulation.runFor(time);
  }

  Stream<String> running() {
    return Stream.of("n0", "n1", "n2").filter(nodes::runs);
  }

  /// The first running node.
  Node node() {
    return nodes.one(running().findFirst().orElseThrow()).node();
  }

  long id(int shard) {
    return router.all().get(shard).id();
  }

  /// The replica on [#node()].
  HostedShard shard(int shard) {
    return replica(running().findFirst().orElseThrow(), id(shard));
  }

  HostedShard replica(String member, long group) {
    return Objects.requireNonNull(nodes.one(member).node().hosted(group));
  }

  String leader(long group) {
    nodes.until("the group has a leader", () -> leaders(group).findAny().isPresent());
    return leaders(group).findFirst().orElseThrow();
  }

  private Stream<String> leaders(long group) {
    return running().filter(name -> replica(name, group).steps().leadership().here());
  }

  /// Lets `member` lead a group.
  void lead(long group, String member) {
    for (int i = 0; i < 100 && !leader(group).equals(member); i++) {
      replica(leader(group), group)
          .moveLeader(nodes.one(member).node().id(), Reply.from(_ -> {}, _ -> {}));
      run(Duration.ofMillis(20));
    }
    assertThat(leader(group)).isEqualTo(member);
  }

  /// Waits for the response to a request. Throws its error.
  <T> T call(Consumer<Reply<T>> request) {
    var responses = new ArrayList<T>();
    var errors = new ArrayList<ConcordException>();
    request.accept(Reply.ofCluster(responses::add, errors::add));
    nodes.until("a response arrives", () -> !responses.isEmpty() || !errors.isEmpty());
    if (!errors.isEmpty()) {
      throw errors.getFirst();
    }
    return responses.getFirst();
  }

  /// The first key of a shard that starts with `prefix`.
  Bytes key(int shard, String prefix) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> Bytes.of(prefix + i))
        .filter(key -> router.shard(key).id() == id(shard))
        .findFirst()
        .orElseThrow();
  }

  Operation.Put putOf(int shard, String prefix) {
    return new Operation.Put(key(shard, prefix), Bytes.of("v"), 0, false, false, false);
  }

  Result write(int shard, Mutation change) {
    return nodes.<Result>ask(reply -> shard(shard).write(change, reply));
  }

  /// Returns the revision of the put.
  long put(int shard, String prefix) {
    return write(shard, putOf(shard, prefix)).revision();
  }

  Result.Ranged read(int shard, RangeQuery query, boolean serializable) {
    return nodes.<Result.Ranged>ask(reply -> shard(shard).range(query, serializable, reply));
  }

  CommitRequest.Part part(int keyspace, Operation... writes) {
    return new CommitRequest.Part(
        keyspace, Principal.NOBODY, List.of(), List.of(), List.of(writes));
  }

  CommitRequest commit(CommitRequest.Part... parts) {
    var key = new ByteWriter().u64(0).u64(nodes.simulation.events()).finish();
    return CommitRequest.withoutAge(List.of(parts), Priority.NORMAL, null, key, false, 10_000);
  }

  /// The number of log entries of the shards and of the sequencer.
  long entries() {
    return Stream.of(id(0), id(1), id(2), sequencer)
        .mapToLong(group -> replica(leader(group), group).replica().status().last().index())
        .sum();
  }
}
