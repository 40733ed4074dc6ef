package io.concordkv.sim.operator;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.sim.standby.SimSite;
import io.concordkv.testkit.Simulation;
import io.concordkv.txn.Priority;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// Clients that put new keys into any keyspace of both clusters, whatever their roles are.
final class KeyWriters {
  /// Whether they write now.
  boolean active;

  int acknowledged;
  private final Simulation simulation;
  private final RandomGenerator random;
  private final List<OperatedCluster> clusters;
  private final TreeSet<String> open = new TreeSet<>();
  private final TreeMap<String, Long> servedMillis = new TreeMap<>();
  private long numbers;

  KeyWriters(Simulation simulation, List<OperatedCluster> clusters) {
    this.simulation = simulation;
    this.clusters = clusters;
    random = simulation.random("clients");
    repeat();
  }

  private void repeat() {
    simulation.world().after(Duration.ofMillis(random.nextInt(1, 300)), this::repeat);
    if (active) {
      clusters.forEach(cluster -> cluster.site.any().ifPresent(node -> put(cluster, node)));
    }
  }

  /// Stops, and waits for the responses. A dead member gives none.
  void pause() {
    active = false;
    var _ = simulation.runUntil(open::isEmpty, Duration.ofSeconds(8));
    open.clear();
  }

  /// Whether the cluster has acknowledged a write that began at this time or later.
  boolean wasServedSince(OperatedCluster cluster, long millis) {
    return servedMillis.getOrDefault(cluster.site.name, 0L) >= millis;
  }

  private void put(OperatedCluster cluster, Node node) {
    var keyspaces =
        SimSite.map(node).keyspaces().stream().filter(each -> !each.isHidden()).toList();
    var keyspace = keyspaces.get(random.nextInt(keyspaces.size()));
    long now = cluster.nowMillis();
    var key = cluster.site.name + "@" + OperatorRun.shown(now);
    var put = new Operation.Put(Bytes.of(key), Bytes.of(key), 0, false, false, false);
    var noted = cluster.timeline.sent(keyspace.name(), key, now);
    Consumer<Boolean> end =
        stored -> {
          open.remove(key);
          if (stored) {
            acknowledged++;
            noted.accept(cluster.nowMillis());
            servedMillis.merge(cluster.site.name, now, Math::max);
          }
        };
    if (keyspace.isSharded()) {
      var part =
          new CommitRequest.Part(
              keyspace.id(), Principal.CLUSTER, List.of(), List.of(), List.of(put));
      var id = new ByteWriter().u64(0).u64(++numbers).finish();
      open.add(key);
      node.transactions()
          .commit(
              CommitRequest.withoutAge(List.of(part), Priority.NORMAL, null, id, false, 2000),
              Reply.ofCluster(
                  outcome -> end.accept(outcome instanceof CommitOutcome.Committed),
                  _ -> end.accept(false)));
    } else {
      for (var shard : SimSite.shards(node, keyspace.name())) {
        open.add(key);
        shard.write(put, Reply.ofCluster(_ -> end.accept(true), _ -> end.accept(false)));
      }
    }
  }
}
