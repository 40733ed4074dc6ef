package io.concordkv.node.placement;

import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.placement.LoadReport.Replica;
import io.concordkv.raft.RaftConfig;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/// The latest load reports of all nodes.
public final class LoadReports {
  /// An older report is ignored.
  private static final Duration VALID = Duration.ofSeconds(30);

  /// A replica that lacks more entries has not caught up. The reports are of different moments.
  public static final long MAX_LAG_ENTRIES = 5000;

  private final TreeMap<Long, Dated> byNode = new TreeMap<>();

  /// The replica of each shard that knows most: the leader of the latest term, or else any replica.
  private final TreeMap<Long, Known> byShard = new TreeMap<>();

  private final TreeMap<Long, ShardHistory> histories = new TreeMap<>();

  /// The nodes that are witnesses.
  private List<Long> witnesses = List.of();

  private record Dated(long nanos, LoadReport report, SortedMap<Long, Replica> byShard) {}

  private record Known(long node, Replica replica) {
    Known better(Known other) {
      if (replica.leads() != other.replica.leads()) {
        return replica.leads() ? this : other;
      }
      return replica.term() >= other.replica.term() ? this : other;
    }
  }

  public void put(long node, LoadReport report, long nowNanos) {
    var replicas = new TreeMap<Long, Replica>();
    for (var replica : report.replicas()) {
      replicas.put(replica.shard(), replica);
      var history = histories.get(replica.shard());
      var before = replicaOn(node, replica.shard());
      if (history != null && before != null) {
        history.countReads(before, replica);
      }
      if (replica.leads()) {
        histories
            .computeIfAbsent(replica.shard(), _ -> new ShardHistory(replica, nowNanos))
            .sample(replica, nowNanos);
      }
    }
    byNode.put(node, new Dated(nowNanos, report, replicas));
    index();
  }

  /// Deletes reports that are too old, and those of other nodes.
  public void retain(Collection<Long> nodes, long nowNanos) {
    boolean changed = byNode.keySet().retainAll(nodes);
    changed |= byNode.values().removeIf(each -> nowNanos - each.nanos > VALID.toNanos());
    if (changed) {
      index();
    }
  }

  private void index() {
    byShard.clear();
    byNode.forEach((node, dated) -> {
      for (var replica : dated.report.replicas()) {
        byShard.merge(replica.shard(), new Known(node, replica), Known::better);
      }
    });
    histories.keySet().retainAll(byShard.keySet());
  }

  public boolean hasReported(long node) {
    return byNode.containsKey(node);
  }

  /// Whether the node has reported since `nanos`.
  public boolean hasReportedSince(long node, long nanos) {
    var known = byNode.get(node);
    return known != null && known.nanos - nanos >= 0;
  }

  /// The version of the shard map that the node follows, or 0 if it is unknown.
  public long version(long node) {
    var known = byNode.get(node);
    return known == null ? 0 : known.report.version();
  }

  /// The members to which a node has no connection, as far as it has reported.
  public List<Long> unreached(long node) {
    var known = byNode.get(node);
    return known == null ? List.of() : known.report.unreached();
  }

  /// The replicas on a node; empty if it has not reported.
  public List<Replica> replicas(long node) {
    var known = byNode.get(node);
    return known == null ? List.of() : known.report.replicas();
  }

  /// The replica that knows most about a shard, or null if no node has reported one.
  public @Nullable Replica replica(long shard) {
    var known = byShard.get(shard);
    return known == null ? null : known.replica;
  }

  /// The nodes that vote in a shard, or empty if they are unknown.
  public List<Long> voters(long shard) {
    var known = replica(shard);
    return known == null ? List.of() : known.voters();
  }

  /// Sets the witnesses of the cluster, which vote without being part of a placement.
  public void witnesses(List<Long> nodes) {
    witnesses = nodes;
  }

  public boolean isWitness(long node) {
    return witnesses.contains(node);
  }

  /// The nodes that vote in a shard and store its data, so no witnesses. It is empty if they are
  /// unknown.
  public List<Long> holders(long shard) {
    return voters(shard).stream().filter(node -> !isWitness(node)).toList();
  }

  /// The node that leads a shard, or 0 if it is unknown.
  public long leader(long shard) {
    var known = byShard.get(shard);
    return known != null && known.replica.leads() ? known.node : 0;
  }

  /// The load of all shards with a reported replica.
  public SortedMap<Long, ShardLoad> loads(ShardMap map) {
    var loads = new TreeMap<Long, ShardLoad>();
    for (var shard : map.shards()) {
      var known = byShard.get(shard.id());
      var history = histories.get(shard.id());
      if (known != null && history != null) {
        long leader = isSettled(shard) ? known.node : 0;
        var outranked = outranked(map, shard, known.replica);
        loads.put(shard.id(), history.load(leader, known.replica.bytes(), outranked));
      } else if (known != null) {
        loads.put(shard.id(), ShardLoad.unsettled(known.replica.bytes()));
      }
    }
    return loads;
  }

  private List<Long> outranked(ShardMap map, ShardDescriptor shard, Replica leader) {
    var policy = map.sites().policy(shard.keyspace());
    ToIntFunction<Long> preference =
        node ->
            hasReported(node)
                ? policy.rank(map.sites().of(node)) * (RaftConfig.HIGHEST_PRIORITY + 1)
                    + priority(node)
                : 0;
    int highest = shard.placement().stream().mapToInt(preference).max().orElse(0);
    return shard.placement().stream()
        .filter(node -> preference.applyAsInt(node) < highest || lags(node, leader))
        .toList();
  }

  private boolean lags(long node, Replica leader) {
    var replica = replicaOn(node, leader.shard());
    return leader.entries() - (replica == null ? 0 : replica.entries()) > MAX_LAG_ENTRIES;
  }

  private @Nullable Replica replicaOn(long node, long shard) {
    var known = byNode.get(node);
    return known == null ? null : known.byShard.get(shard);
  }

  /// A node without a report is silent, and takes no leadership.
  private int priority(long node) {
    var known = byNode.get(node);
    return known == null ? 0 : known.report.priority();
  }

  /// Whether the shard has a leader, and its members are those of its placement.
  public boolean isSettled(ShardDescriptor shard) {
    var known = replica(shard.id());
    return known != null
        && known.leads()
        && (shard.id() == ShardMap.DEFAULT_SHARD
            || new TreeSet<>(holders(shard.id())).equals(new TreeSet<>(shard.placement())));
  }
}
