package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.TestNodes;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.txn.Priority;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// Three members, and keyspaces with transactions on them.
final class TestKeyspaces {
  private static final List<String> NAMES = List.of("n0", "n1", "n2");

  final TestNodes nodes;
  private long requests;

  TestKeyspaces(NodeConfig config) {
    nodes = TestNodes.found(3, config);
  }

  /// A keyspace and its shard.
  record Store(int keyspace, long shard) {}

  Store create(String name) {
    var maps = new ArrayList<ShardMap>();
    var failures = new ArrayList<ConcordException>();
    nodes
        .one("n0")
        .node()
        .keyspaces()
        .create(
            name,
            KeyspaceSettings.DEFAULT.withTransactions(true),
            Reply.from(maps::add, failures::add));
    nodes.until("the keyspace exists", () -> !maps.isEmpty() || !failures.isEmpty());
    assertThat(failures).isEmpty();
    var keyspace = Objects.requireNonNull(maps.getFirst().keyspace(name));
    long shard = maps.getFirst().shardsOf(keyspace.id()).getFirst().id();
    var store = new Store(keyspace.id(), shard);
    nodes.until("it has a leader", () -> members().anyMatch(each -> leads(each, store)));
    return store;
  }

  Stream<One> members() {
    return NAMES.stream().filter(nodes::runs).map(nodes::one);
  }

  static boolean leads(One one, Store store) {
    var hosted = one.node().hosted(store.shard);
    return hosted != null && hosted.steps().leadership().here();
  }

  One leader(Store store) {
    nodes.until("it has a leader", () -> members().anyMatch(each -> leads(each, store)));
    return members().filter(each -> leads(each, store)).findFirst().orElseThrow();
  }

  static CommitRequest.Part put(Store store, String key, String value) {
    var put = new Operation.Put(Bytes.of(key), Bytes.of(value), 0, false, false, false);
    return new CommitRequest.Part(
        store.keyspace, Principal.NOBODY, List.of(), List.of(), List.of(put));
  }

  CommitRequest request(CommitRequest.Part... parts) {
    var key = new ByteWriter().u64(0).u64(++requests).finish();
    return CommitRequest.withoutAge(List.of(parts), Priority.NORMAL, null, key, false, 10_000);
  }
}
