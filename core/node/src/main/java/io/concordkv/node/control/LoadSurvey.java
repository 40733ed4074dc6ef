package io.concordkv.node.control;

import io.concordkv.base.env.Env;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.limits.ReplicaCapacity;
import io.concordkv.node.placement.LeaderRequest;
import io.concordkv.node.placement.LoadReport;
import io.concordkv.node.placement.LoadReports;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.table.Member;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Asks all nodes for their replicas, and responds to such questions. On the loop.
final class LoadSurvey implements NodeComponent {
  static final Duration RETRY = Duration.ofMillis(50);

  /// Time for which [#gather] waits for a connected node.
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  private final Env env;
  private final ControlledShards shards;
  private final Transport transport;
  private final long self;
  private final int priority;
  private final LoadReports reports = new LoadReports();
  private final ReplicaCapacity capacity;

  /// @param priority the priority of this node in elections
  LoadSurvey(Env env, ControlledShards shards, Transport transport, long self, int priority) {
    this.priority = priority;
    this.env = env;
    this.shards = shards;
    this.transport = transport;
    this.self = self;
    var cluster = shards.cluster();
    capacity = new ReplicaCapacity(env.clock(), self, shards::maxReplicas, cluster, transport);
  }

  ReplicaCapacity capacity() {
    return capacity;
  }

  /// The id of this node.
  long self() {
    return self;
  }

  LoadReports reports() {
    return reports;
  }

  List<Member> members() {
    return shards.cluster().members();
  }

  /// The nodes that can have replicas of keyspaces.
  List<Long> voters() {
    var cluster = shards.cluster();
    return cluster.members().stream()
        .filter(member -> member.type() == MemberType.VOTER && !cluster.departs(member.id()))
        .map(Member::id)
        .toList();
  }

  boolean isAlive(long node) {
    return node == self || transport.connected(node);
  }

  /// The names of the keyspaces with a shard that has neither a leader nor a quorum without `node`,
  /// which is dead. Asks for newer reports, which the next call has.
  List<String> stranded(long node) {
    if (isAlive(node)) {
      return List.of();
    }
    ask();
    var map = shards.cluster().shardMap();
    return map.shards().stream()
        .filter(shard -> reports.leader(shard.id()) == 0 || !isAlive(reports.leader(shard.id())))
        .filter(shard -> {
          var known = reports.replica(shard.id());
          var voters =
              known == null || known.voters().isEmpty() ? shard.founders() : known.voters();
          return needs(voters, node) || needs(shard.placement(), node);
        })
        .map(shard -> map.nameOfShard(shard.id()))
        .distinct()
        .toList();
  }

  /// The voters of each reported shard, after [#gather].
  Map<Long, ClusterPlacement.Voters> shardVoters() {
    long since = env.clock().nanos() - 2 * PATIENCE.toNanos();
    var applied = new TreeMap<Long, Map<Long, Long>>();
    for (long node : voters()) {
      if (reports.hasReportedSince(node, since)) {
        for (var replica : reports.replicas(node)) {
          applied
              .computeIfAbsent(replica.shard(), _ -> new TreeMap<>())
              .put(node, replica.entries());
        }
      }
    }
    var found = new TreeMap<Long, ClusterPlacement.Voters>();
    applied.forEach((shard, byNode) -> {
      long least = Math.max(1, Collections.max(byNode.values()) - LoadReports.MAX_LAG_ENTRIES);
      var all = reports.voters(shard);
      var alive = all.stream().filter(this::isAlive).toList();
      var current =
          alive.stream()
              .filter(node -> Collections.disjoint(reports.unreached(node), alive))
              .filter(node -> reports.isWitness(node) || byNode.getOrDefault(node, 0L) >= least)
              .toList();
      found.put(shard, new ClusterPlacement.Voters(all, current));
    });
    return found;
  }

  /// See [ClusterPlacement#unreachedVoters].
  void unreachedVoters(Consumer<List<Member>> then) {
    long startNanos = env.clock().nanos();
    gather(() ->
        then.accept(
            members().stream()
                .filter(member -> member.type() != MemberType.LEARNER && !isAlive(member.id()))
                .filter(member -> mayRun(member.id(), startNanos))
                .toList()));
  }

  /// Whether another node has reported a connection to `member`, or all asked nodes are silent.
  private boolean mayRun(long member, long sinceNanos) {
    var asked = voters().stream().filter(node -> node != self && isAlive(node)).toList();
    var reporters =
        asked.stream().filter(node -> reports.hasReportedSince(node, sinceNanos)).toList();
    return reporters.isEmpty()
        ? !asked.isEmpty()
        : reporters.stream().anyMatch(node -> !reports.unreached(node).contains(member));
  }

  private boolean needs(List<Long> voters, long node) {
    return voters.contains(node)
        && 2 * voters.stream().filter(this::isAlive).count() <= voters.size();
  }

  void ask() {
    long now = env.clock().nanos();
    reports.retain(voters(), now);
    reports.witnesses(members().stream().filter(Member::witness).map(Member::id).toList());
    reports.put(self, report(), now);
    for (long node : voters()) {
      if (node != self) {
        transport.send(node, LoadReport.question());
      }
    }
  }

  private LoadReport report() {
    var unreached = members().stream().map(Member::id).filter(id -> !isAlive(id)).toList();
    return shards.report().withPriority(priority).withUnreached(unreached);
  }

  /// Asks the leader of a shard to let another node lead. A lost request is no harm.
  void transfer(long shard, long leader, long to) {
    if (leader == self) {
      shards.transferLeadership(shard, to);
    } else {
      transport.send(leader, new LeaderRequest(shard, to).frame());
    }
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.LEAD, FrameKind.LOAD);
  }

  @Override
  public void receive(long from, Frame frame) {
    if (FrameKind.LEAD.matches(frame)) {
      var request = LeaderRequest.read(frame);
      shards.transferLeadership(request.shard(), request.to());
    } else if (frame.payload().isEmpty()) {
      transport.send(from, report().frame());
    } else {
      reports.put(from, LoadReport.read(frame.payload()), env.clock().nanos());
    }
  }

  /// Whether all connected nodes have reported.
  boolean isComplete() {
    return voters().stream().allMatch(node -> !isAlive(node) || reports.hasReported(node));
  }

  /// Runs `then` when all connected nodes have reported, or after a while.
  void gather(Runnable then) {
    long start = env.clock().nanos();
    ask();
    await(start, then);
  }

  private void await(long startNanos, Runnable then) {
    boolean complete =
        voters().stream()
            .allMatch(node -> !isAlive(node) || reports.hasReportedSince(node, startNanos));
    if (complete || env.clock().nanos() - startNanos > PATIENCE.toNanos()) {
      then.run();
    } else {
      env.loop().after(RETRY, () -> await(startNanos, then));
    }
  }
}
