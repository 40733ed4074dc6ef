package io.concordkv.node.control;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.NodeDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.placement.BalancingStrategy;
import io.concordkv.node.placement.LoadReport;
import io.concordkv.node.placement.PlacementNode;
import io.concordkv.node.placement.PlacementRules;
import io.concordkv.node.placement.ShardBalancer;
import io.concordkv.node.placement.ShardCopies;
import io.concordkv.node.placement.ShardQuota;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/// The nodes and shards of the cluster as a user sees them, and changes of their placement. Any
/// thread may call it.
public final class ClusterPlacement {
  /// Time between the two reports from which the request rates follow.
  private static final Duration SAMPLE = Duration.ofMillis(1100);

  /// Time between two attempts to publish the labels of this node.
  private static final Duration PUBLICATION = Duration.ofSeconds(10);

  /// Limit of the keyspaces that a refusal names.
  private static final int MAX_NAMED = 10;

  private final Env env;
  private final ControlledShards shards;
  private final KeyspaceChanges keyspaces;
  private final LoadSurvey survey;
  private final BalancingRuns balancing;
  private final WitnessMaps witnesses;
  private final DatacenterSurvey datacenters;

  /// Gets `shortages` at each change.
  private Consumer<SortedMap<String, ShardCopies>> shortageObserver = _ -> {};

  /// The keyspaces that lack replicas, by name, at the last count.
  private SortedMap<String, ShardCopies> shortages = new TreeMap<>();

  /// A node that can have replicas.
  ///
  /// @param connected whether the node that responds is connected to it
  /// @param replicas the number of its replicas of keyspaces, without the default one
  /// @param leaders the number of shards that it leads
  /// @param bytes the stored data of all replicas
  public record NodeState(
      Member member,
      NodeDescriptor node,
      boolean connected,
      int replicas,
      int leaders,
      long bytes) {}

  /// A shard.
  ///
  /// @param keyspace the name of its keyspace
  /// @param leader the node that leads the shard, or 0 if it is unknown
  /// @param leaderless whether no connected node leads it
  /// @param members the nodes that vote at present; they follow the placement
  public record ShardState(
      ShardDescriptor shard,
      String keyspace,
      long leader,
      boolean leaderless,
      long bytes,
      List<Long> members,
      ShardCopies copies,
      ShardQuota quota) {
    public ShardState {
      members = List.copyOf(members);
    }
  }

  /// The voters of a shard, including witnesses.
  ///
  /// @param current those that are connected to each other, and have caught up
  public record Voters(List<Long> all, List<Long> current) {}

  ClusterPlacement(
      Env env,
      ControlledShards shards,
      KeyspaceChanges keyspaces,
      LoadSurvey survey,
      WitnessMaps witnesses,
      DatacenterSurvey datacenters) {
    this.datacenters = datacenters;
    this.env = env;
    this.shards = shards;
    this.keyspaces = keyspaces;
    this.survey = survey;
    this.witnesses = witnesses;
    balancing = new BalancingRuns(env.clock(), shards, survey);
  }

  public DatacenterSurvey datacenters() {
    return datacenters;
  }

  /// All nodes, in order of id.
  public void nodes(Reply<List<NodeState>> reply) {
    keyspaces.map(
        Reply.from(
            map ->
                survey.gather(() ->
                    reply.done(
                        survey.members().stream()
                            .filter(member -> survey.voters().contains(member.id()))
                            .map(member -> state(map, member))
                            .toList())),
            reply::failed));
  }

  private NodeState state(ShardMap map, Member member) {
    long id = member.id();
    var replicas = survey.reports().replicas(id);
    return new NodeState(
        member,
        map.node(id),
        survey.isAlive(id),
        (int) replicas.stream().filter(each -> each.shard() != ShardMap.DEFAULT_SHARD).count(),
        survey.isAlive(id) ? (int) replicas.stream().filter(LoadReport.Replica::leads).count() : 0,
        replicas.stream().mapToLong(LoadReport.Replica::bytes).sum());
  }

  /// All shards, in order of id.
  public void shards(Reply<List<ShardState>> reply) {
    keyspaces.map(
        Reply.from(
            map ->
                survey.gather(() ->
                    reply.done(map.shards().stream().map(shard -> state(map, shard)).toList())),
            reply::failed));
  }

  /// The voters by shard. On the loop, in the reply of [#shards].
  public Map<Long, Voters> voters() {
    return survey.shardVoters();
  }

  /// Reports the voters and witnesses to which other nodes may be connected, while this node is
  /// not. It is internal to the node, and runs on the loop.
  public void unreachedVoters(Consumer<List<Member>> then) {
    survey.unreachedVoters(then);
  }

  private ShardState state(ShardMap map, ShardDescriptor shard) {
    var keyspace = map.keyspace(shard.keyspace());
    var known = survey.reports().replica(shard.id());
    long reported = survey.reports().leader(shard.id());
    // The last report of a dead node stays for a while.
    long leader = reported != 0 && survey.isAlive(reported) ? reported : 0;
    return new ShardState(
        shard,
        keyspace == null ? "" : keyspace.name(),
        leader,
        leader == 0 && survey.isComplete(),
        known == null ? 0 : known.bytes(),
        shard.id() == ShardMap.DEFAULT_SHARD
            ? survey.reports().voters(shard.id())
            : survey.reports().holders(shard.id()),
        keyspace == null ? ShardCopies.UNKNOWN : copies(keyspace, shard),
        known == null ? ShardQuota.NONE : known.quota());
  }

  private ShardCopies copies(KeyspaceDescriptor keyspace, ShardDescriptor shard) {
    var reported = survey.reports().voters(shard.id());
    return copies(keyspace, reported.isEmpty() ? placed(shard) : reported);
  }

  private List<Long> placed(ShardDescriptor shard) {
    return shard.id() == ShardMap.DEFAULT_SHARD ? survey.voters() : shard.placement();
  }

  private ShardCopies copies(KeyspaceDescriptor keyspace, List<Long> holders) {
    var voters = survey.voters();
    int wanted = keyspace.settings().replicas();
    return new ShardCopies(
        (int) holders.stream().filter(voters::contains).filter(survey::isAlive).count(),
        wanted == 0 ? voters.size() : wanted);
  }

  /// The fewest copies that a shard of a keyspace has once its replicas have moved. On the loop.
  public ShardCopies plannedCopies(ShardMap map, KeyspaceDescriptor keyspace) {
    return map.groupsOf(keyspace.id()).stream()
        .map(shard -> copies(keyspace, placed(shard)))
        .reduce(ShardCopies::fewer)
        .orElse(ShardCopies.UNKNOWN);
  }

  /// Reports the keyspaces with too few copies by name, whenever they change while this node leads
  /// the default shard. `observer` runs on the loop.
  public void observeShortages(Consumer<SortedMap<String, ShardCopies>> observer) {
    env.loop().post(() -> shortageObserver = observer);
  }

  /// Searches the known reports for shards with too few copies. On the loop.
  void countCopies(ShardMap map) {
    var found = new TreeMap<String, ShardCopies>();
    for (var keyspace : map.keyspaces()) {
      map.groupsOf(keyspace.id()).stream()
          .map(shard -> copies(keyspace, shard))
          .filter(copies -> copies.tooFew() && !keyspace.closing())
          .forEach(copies -> found.merge(keyspace.name(), copies, ShardCopies::fewer));
    }
    if (!found.equals(shortages)) {
      shortages = found;
      shortageObserver.accept(Collections.unmodifiableSortedMap(found));
    }
  }

  /// Changes the labels or the state of a node. A drain without force fails with
  /// `DRAIN_LOSES_COPIES` unless connected nodes can take the replicas of all drained nodes.
  public void alter(long id, UnaryOperator<NodeDescriptor> change, Reply<ShardMap> reply) {
    keyspaces.change(
        map -> {
          var member = shards.cluster().member(id);
          if (member != null && member.witness()) {
            return labelWitness(map, change.apply(map.node(id)));
          }
          if (!survey.voters().contains(id)) {
            throw new ConcordException(ErrorCode.MEMBER_NOT_FOUND);
          }
          var node = change.apply(map.node(id));
          var update = map.put(node);
          if (node.draining() && !node.forced() && !map.node(id).draining()) {
            requireSuccessors(map, map.with(update));
          }
          return update;
        },
        reply);
  }

  private static ShardMapUpdate labelWitness(ShardMap map, NodeDescriptor node) {
    if (node.draining()) {
      throw new ConcordException(ErrorCode.MEMBER_NOT_FOUND);
    }
    return map.sites().putWitness(node);
  }

  private void requireSuccessors(ShardMap map, ShardMap drained) {
    var before = new PlacementRules(map, nodes(map));
    var after = new PlacementRules(drained, nodes(drained));
    var names = new ArrayList<String>();
    for (var keyspace : map.keyspaces()) {
      boolean loses =
          map.groupsOf(keyspace.id()).stream()
              .anyMatch(shard ->
                  after.withoutSuccessor(keyspace, shard)
                      > before.withoutSuccessor(keyspace, shard));
      if (loses && !keyspace.closing()) {
        names.add(keyspace.name());
      }
    }
    if (!names.isEmpty()) {
      var named = String.join(", ", names.subList(0, Math.min(names.size(), MAX_NAMED)));
      var others = names.size() > MAX_NAMED ? " and " + (names.size() - MAX_NAMED) + " more" : "";
      throw new ConcordException(
          ErrorCode.DRAIN_LOSES_COPIES,
          "%s: %s%s. Add a member first, or accept fewer copies with `concord node drain --force`. A restart needs no drain"
              .formatted(ErrorCode.DRAIN_LOSES_COPIES.message(), named, others));
    }
  }

  private List<PlacementNode> nodes(ShardMap map) {
    return survey.voters().stream()
        .map(node ->
            PlacementNode.of(
                map, node, false, survey.isAlive(node) && survey.capacity().hasRoom(map, node)))
        .toList();
  }

  /// Sets labels of this node, as soon as it can have replicas and all members know labels.
  public void publish(SortedMap<String, String> labels) {
    env.loop()
        .post(() -> {
          var known = shards.cluster().shardMap().node(survey.self());
          if (witnesses.isWitness()) {
            witnesses.publish(labels);
          } else if (!known.with(labels).equals(known)) {
            alter(
                survey.self(),
                node -> node.with(labels),
                Reply.from(
                    _ -> {},
                    failed -> {
                      if (failed.code() != ErrorCode.STOPPED) {
                        env.loop().after(PUBLICATION, () -> publish(labels));
                      }
                    }));
          }
        });
  }

  /// Moves a replica of a shard to another node. It arrives there before the old one ends.
  public void move(long id, long from, long to, Reply<ShardMap> reply) {
    keyspaces.change(
        map -> {
          var shard = map.shard(id);
          if (shard == null) {
            throw new ConcordException(ErrorCode.SHARD_NOT_FOUND);
          } else if (id == ShardMap.DEFAULT_SHARD) {
            throw new ConcordException(ErrorCode.DEFAULT_KEYSPACE);
          } else if (!survey.voters().contains(to)) {
            throw new ConcordException(ErrorCode.MEMBER_NOT_FOUND);
          } else if (map.node(to).draining()) {
            throw new ConcordException(ErrorCode.MEMBER_DRAINING);
          } else if (!shard.placement().contains(from) || shard.placement().contains(to)) {
            throw new ConcordException(ErrorCode.BAD_MOVE);
          }
          map.sites().requireAllowed(shard.keyspace(), List.of(to));
          var next = new ArrayList<>(shard.placement());
          next.remove(from);
          next.add(to);
          return map.put(shard.placedOn(next.stream().sorted().toList()));
        },
        reply);
  }

  /// Balances the nodes. The reply has the first moves, or none if all is balanced. This node then
  /// continues until no move is left.
  public void balance(BalancingStrategy strategy, Reply<ShardBalancer.Plan> reply) {
    keyspaces.map(
        Reply.from(
            _ ->
                survey.gather(() ->
                    env.loop()
                        .after(SAMPLE, () -> survey.gather(() -> balanceNow(strategy, reply)))),
            reply::failed));
  }

  private void balanceNow(BalancingStrategy strategy, Reply<ShardBalancer.Plan> reply) {
    balancing.start(BalancingRuns.Kind.MANUAL, strategy, this::nodes, reply);
  }

  BalancingRuns balancing() {
    return balancing;
  }
}
