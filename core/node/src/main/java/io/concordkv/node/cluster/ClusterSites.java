package io.concordkv.node.cluster;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.raft.SiteLayout;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The datacenters of the nodes and keyspaces in one version of the [ShardMap]. Immutable.
public final class ClusterSites {
  private final ShardMap map;
  private final SiteRows rows;

  ClusterSites(ShardMap map, SiteRows rows) {
    this.map = map;
    this.rows = rows;
  }

  /// Whether the map has rows about datacenters, which are stored by format 4 or later.
  public boolean hasRows() {
    return !rows.policies.isEmpty() || !rows.witnesses.isEmpty();
  }

  /// The datacenter of a node, or empty if it has no such label.
  public String of(long node) {
    return map.node(node).datacenter();
  }

  /// The datacenters with a node that can store data.
  public SortedSet<String> withData() {
    return map.nodes().stream()
        .filter(node -> !rows.witnesses.contains(node.id()))
        .map(NodeDescriptor::datacenter)
        .filter(name -> !name.isEmpty())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  public SitePolicy policy(int keyspace) {
    return rows.policies.getOrDefault((long) keyspace, SitePolicy.NONE);
  }

  /// The witnesses that have a datacenter, and so can vote in all shards.
  public SortedSet<Long> witnesses() {
    return Collections.unmodifiableSortedSet(rows.witnesses);
  }

  /// The witness that belongs to a placement, or 0 if it has none. A placement gets one if it has
  /// equal numbers of replicas in two datacenters.
  public long witness(List<Long> placement) {
    if (rows.witnesses.isEmpty()) {
      return 0;
    }
    var counts = count(placement);
    boolean tied = counts.size() == 2 && 2 * Collections.min(counts.values()) == placement.size();
    return tied ? witnessOutside(counts.keySet()) : 0;
  }

  /// A witness in none of `datacenters`; 0 if there is none, or if one of them is unknown.
  public long witnessOutside(Collection<String> datacenters) {
    return datacenters.contains("")
        ? 0
        : rows.witnesses.stream()
            .filter(node -> !datacenters.contains(of(node)))
            .findFirst()
            .orElse(0L);
  }

  /// A placement together with its witness.
  public List<Long> voters(List<Long> placement) {
    long witness = witness(placement);
    return witness == 0
        ? placement
        : Stream.concat(placement.stream(), Stream.of(witness)).toList();
  }

  /// The number of `nodes` in each datacenter.
  public SortedMap<String, Integer> count(Collection<Long> nodes) {
    var counts = new TreeMap<String, Integer>();
    nodes.forEach(node -> counts.merge(of(node), 1, Integer::sum));
    return counts;
  }

  /// The datacenters without which `voters` have no majority, or no member with data. Nodes without
  /// a label count as the datacenter with the empty name.
  public List<String> critical(Collection<Long> voters, LongPredicate witness) {
    return critical(voters, witness, List.of());
  }

  /// The same while the members `silent` have failed.
  public List<String> critical(
      Collection<Long> voters, LongPredicate witness, Collection<Long> silent) {
    return count(voters).keySet().stream()
        .filter(lost -> {
          var rest =
              voters.stream()
                  .filter(node -> !of(node).equals(lost) && !silent.contains(node))
                  .toList();
          return 2 * rest.size() <= voters.size() || rest.stream().allMatch(witness::test);
        })
        .toList();
  }

  /// `nodes`, with those in the datacenter of `self` first.
  public List<Long> nearestFirst(List<Long> nodes, long self) {
    var own = of(self);
    return own.isEmpty()
        ? nodes
        : nodes.stream().sorted(Comparator.comparing(node -> !of(node).equals(own))).toList();
  }

  /// The datacenters of a shard for the Raft member `self`.
  public SiteLayout layout(ShardDescriptor shard, long self) {
    var own = of(self);
    var policy = policy(shard.keyspace());
    var remote = new TreeSet<Long>();
    var ranks = new TreeMap<Long, Integer>();
    for (var node : map.nodes()) {
      var site = node.datacenter();
      if (!own.isEmpty() && !site.isEmpty() && !site.equals(own)) {
        remote.add(node.id());
      }
      boolean stays = shard.id() == ShardMap.DEFAULT_SHARD || shard.placement().contains(node.id());
      if (stays && policy.rank(site) > 0) {
        ranks.put(node.id(), policy.rank(site));
      }
    }
    return new SiteLayout(remote, ranks);
  }

  /// Sets the policy of a keyspace. Fails if it names a datacenter that cannot serve it.
  public ShardMapUpdate put(int keyspace, SitePolicy policy) {
    var known = withData();
    for (var name :
        Stream.concat(policy.datacenters().stream(), policy.leaderIn().stream()).toList()) {
      if (!known.contains(name)) {
        throw refusal(
            "no member with data has the label datacenter=%.100s. The datacenters are %s; `concord node label` sets them"
                .formatted(name, known));
      } else if (!policy.allows(name)) {
        throw refusal(
            "the leader cannot be in %s, because the replicas are limited to %s"
                .formatted(name, policy.datacenters()));
      }
    }
    if (keyspace == KeyspaceDescriptor.DEFAULT.id() && !policy.datacenters().isEmpty()) {
      throw refusal(
          "every member has the default keyspace: create another one to limit its datacenters");
    }
    return new ShardMapUpdate(map.version(), change(keyspace, policy));
  }

  /// Fails unless the policy of a keyspace allows replicas on all `nodes`.
  public void requireAllowed(int keyspace, List<Long> nodes) {
    var policy = policy(keyspace);
    if (!nodes.stream().map(this::of).allMatch(policy::allows)) {
      throw refusal(
          "the replicas of this keyspace are limited to the datacenters %s: choose members there, or alter its --datacenters"
              .formatted(policy.datacenters()));
    }
  }

  private static ConcordException refusal(String reason) {
    return new ConcordException(
        ErrorCode.BAD_SETTING, ErrorCode.BAD_SETTING.message() + ": " + reason);
  }

  /// The row that changes a policy; none if it stays.
  List<Row> change(int keyspace, SitePolicy policy) {
    return policy.equals(policy(keyspace)) ? List.of() : List.of(SiteRows.policy(keyspace, policy));
  }

  /// Replaces the labels of a witness.
  public ShardMapUpdate putWitness(NodeDescriptor node) {
    return map.put(node).and(List.of(SiteRows.witness(node.id(), !node.datacenter().isEmpty())));
  }

  /// Deletes all rows of a node that has left the cluster.
  public ShardMapUpdate forget(NodeDescriptor node) {
    return map.forget(node)
        .and(
            rows.witnesses.contains(node.id())
                ? List.of(SiteRows.witness(node.id(), false))
                : List.of());
  }

  /// The rows that a witness needs to start and remove its replicas, and to refuse tenants.
  public List<Row> rowsForWitness() {
    var all = new ArrayList<>(List.of(map.head()));
    map.keyspaces().forEach(keyspace -> all.add(ShardMapFormat.row(keyspace)));
    map.shards().forEach(shard -> all.add(ShardMapFormat.row(shard)));
    map.reserved().forEach(shard -> all.add(ShardMapFormat.row(shard)));
    map.nodes().forEach(node -> all.add(ShardMapFormat.row(node)));
    rows.witnesses.forEach(node -> all.add(SiteRows.witness(node, true)));
    all.addAll(map.bindings().claims());
    return all;
  }
}
