package io.concordkv.node;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.SitePolicy;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.txn.Priority;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Requests to one running node of [TestNodes], for tests with a table of cases.
record NodeCalls(TestNodes nodes, Node node) {
  /// Requests to the node `name`.
  static NodeCalls to(TestNodes nodes, String name) {
    return new NodeCalls(nodes, nodes.one(name).node());
  }

  /// Waits for the response to a request. Throws its error.
  <T> T call(Caller caller, Consumer<Reply<T>> request) {
    var responses = new ArrayList<T>();
    var errors = new ArrayList<ConcordException>();
    request.accept(new AsUser<>(Reply.from(responses::add, errors::add), caller));
    nodes.until("a response arrives", () -> !responses.isEmpty() || !errors.isEmpty());
    if (!errors.isEmpty()) {
      throw errors.getFirst();
    }
    return responses.getFirst();
  }

  /// The same with all permissions.
  <T> T call(Consumer<Reply<T>> request) {
    return call(Caller.CLUSTER, request);
  }

  static <T> Reply<T> ignored() {
    return Reply.from(_ -> {}, _ -> {});
  }

  ShardMap map() {
    return node.defaultShard().stateMachine().shardMap();
  }

  KeyspaceDescriptor keyspace(String name) {
    return Objects.requireNonNull(map().keyspace(name));
  }

  /// @param shards the number of shards, or 0 for an etcd keyspace
  void create(String name, KeyspaceSettings settings, int shards) {
    var hashed = KeyspaceDescriptor.Partitioning.hashed(KeyspaceDescriptor.HashInput.KEY, 0);
    this.<ShardMap>call(
        reply -> node.keyspaces().create(name, settings, hashed, shards, SitePolicy.NONE, reply));
    nodes.until(
        "all shards have a leader",
        () ->
            replicas(name).stream().filter(each -> each.replica().status().leader() != 0).count()
                == Math.max(1, shards));
  }

  /// This node's replicas of a keyspace.
  List<HostedShard> replicas(String name) {
    return map().shardsOf(keyspace(name).id()).stream()
        .flatMap(shard -> Stream.ofNullable(node.hosted(shard.id())))
        .toList();
  }

  static boolean leads(HostedShard shard) {
    return shard.steps().leadership().here();
  }

  static Operation.Put put(Bytes key, long lease) {
    return new Operation.Put(key, Bytes.of("v"), lease, false, false, false);
  }

  /// A transaction that writes the same key in each keyspace.
  CommitRequest commit(String... keyspaces) {
    var parts =
        Stream.of(keyspaces)
            .map(name ->
                new CommitRequest.Part(
                    keyspace(name).id(),
                    Principal.NOBODY,
                    List.of(),
                    List.of(),
                    List.of(put(Bytes.of("k"), 0))))
            .toList();
    var idempotencyKey = new ByteWriter().u64(0).u64(nodes.simulation.events()).finish();
    return CommitRequest.withoutAge(parts, Priority.NORMAL, null, idempotencyKey, false, 10_000);
  }
}
