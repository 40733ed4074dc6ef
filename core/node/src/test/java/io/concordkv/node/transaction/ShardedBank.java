package io.concordkv.node.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Addition;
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
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.txn.Priority;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// Three members with a sharded keyspace, and commits for it.
final class ShardedBank {
  static final List<String> MEMBERS = List.of("n0", "n1", "n2");
  private static final String NAME = "bank";

  final TestNodes nodes = TestNodes.found(MEMBERS.size(), NodeConfig.DEFAULT);
  private final int keyspace;
  private long requests;

  ShardedBank(int shards) {
    var settings = KeyspaceSettings.DEFAULT.withTransactions(true);
    node(0)
        .keyspaces()
        .create(
            NAME,
            settings,
            Partitioning.hashed(HashInput.TAG, 0),
            shards,
            Reply.ofCluster(_ -> {}, _ -> {}));
    nodes.simulation.runFor(Duration.ofSeconds(3));
    keyspace = router().all().getFirst().keyspace();
  }

  /// A running member, chosen by any number.
  Node node(int number) {
    var running = MEMBERS.stream().filter(nodes::runs).toList();
    return nodes.one(running.get(number % running.size())).node();
  }

  ShardRouter router() {
    var map = node(0).defaultShard().stateMachine().shardMap();
    var found = Objects.requireNonNull(map.keyspace(NAME));
    return new ShardRouter(found, map.shardsOf(found.id()));
  }

  HostedShard replica(String member, String key) {
    return Objects.requireNonNull(
        nodes.one(member).node().hosted(router().shard(Bytes.of(key)).id()));
  }

  long value(String key) {
    var query = RangeQuery.of(Span.of(Bytes.of(key)));
    var pairs =
        nodes.<Result.Ranged>ask(reply -> replica("n0", key).range(query, false, reply)).pairs();
    return pairs.isEmpty() ? 0 : Long.parseLong(pairs.getFirst().value().toUtf8());
  }

  CommitRequest adding(Addition... adds) {
    var conditions = Stream.of(adds).map(Addition::condition).toList();
    var puts = Stream.of(adds).<Operation>map(Addition::put).toList();
    return request(
        new CommitRequest.Part(keyspace, Principal.NOBODY, List.of(), conditions, puts), 4000);
  }

  /// A commit that has read and now creates two keys which no other commit has.
  CommitRequest disjoint(long timeoutMillis) {
    var keys = List.of(Bytes.of("a" + requests), Bytes.of("b" + requests));
    var reads = keys.stream().map(key -> ReadVersion.inOneShard(Span.of(key), 0, 0)).toList();
    var puts =
        keys.stream()
            .<Operation>map(key -> new Operation.Put(key, key, 0, false, false, false))
            .toList();
    return request(
        new CommitRequest.Part(keyspace, Principal.NOBODY, reads, List.of(), puts), timeoutMillis);
  }

  private CommitRequest request(CommitRequest.Part part, long timeoutMillis) {
    var key = new ByteWriter().u64(0).u64(++requests).finish();
    return CommitRequest.withoutAge(
        List.of(part), Priority.NORMAL, null, key, false, timeoutMillis);
  }
}
