package io.concordkv.node.control;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.command.Command;
import io.concordkv.node.placement.MemberDepartures;
import io.concordkv.node.placement.PlacementNode;
import io.concordkv.node.placement.PlacementRules;
import io.concordkv.node.placement.SilentNodes;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Keeps the placements of all keyspaces up to date, on the leader of the default shard. It does
/// nothing in a cluster that never had a keyspace. On the loop.
///
/// 1. It asks all nodes for their replicas.
/// 2. [PlacementRules] compute new placements from the members, their labels and their state.
/// 3. The shard map gets them, a limited number at a time. The leader of each shard then moves the
///    replicas.
/// 4. If nothing is to change, [BalancingRuns] start once a minute. Those for leaders alone start
///    after each round of reports.
///
/// It stores no plan, so a new leader continues from the shard map. A shard without a leader cannot
/// move, so its placement stays.
final class PlacementDriver implements NodeComponent {
  private static final Duration PERIOD = Duration.ofSeconds(1);

  /// The period while a removal waits for an empty node.
  private static final Duration SHORT_PERIOD = Duration.ofMillis(200);

  /// Time between two questions for the replicas while nothing moves.
  private static final Duration REPORT_PERIOD = Duration.ofSeconds(10);

  /// Time between two searches for shards with too few copies.
  private static final Duration COUNT_PERIOD = Duration.ofSeconds(5);

  private static final Duration BALANCE_PERIOD = Duration.ofMinutes(1);

  /// The number of shards that get another placement in one period.
  private static final int MAX_CHANGES = 32;

  private final Clock clock;
  private final int maxChanges;
  private final MemberRules rules;
  private final ControlledShards shards;
  private final LoadSurvey survey;
  private final ClusterPlacement placement;
  private final KeyspaceRemoval removal;
  private final SilentNodes silent = new SilentNodes();
  private final MemberDepartures departures;

  /// The time of the next step.
  private long nextNanos;

  /// The time at which the nodes were last asked for their load.
  private long askedNanos;

  /// The time of the last full run of the balancer.
  private long balancedNanos;

  /// The time of the last count of replicas.
  private long countedNanos;

  /// Whether the previous period has asked for reports.
  private boolean surveyed;

  /// The inputs for which no placement was to change.
  private @Nullable ShardMap settledMap;

  /// The nodes at the last step that found nothing to do.
  private List<PlacementNode> settledNodes = List.of();

  /// Whether a shard without a leader was left out.
  private boolean leaderless;

  /// Whether this node led at the last step.
  private boolean leading;

  /// Whether a change of the shard map is in the log. At most one is.
  private boolean changing;

  PlacementDriver(
      Env env,
      MemberRules rules,
      ControlledShards shards,
      LoadSurvey survey,
      ClusterPlacement placement,
      KeyspaceRemoval removal) {
    maxChanges = env.limit("placement/changes", MAX_CHANGES, 2);
    this.removal = removal;
    clock = env.clock();
    this.rules = rules;
    this.shards = shards;
    this.survey = survey;
    this.placement = placement;
    departures = new MemberDepartures(survey.reports());
    nextNanos = clock.nanos();
  }

  private ShardMap map() {
    return shards.cluster().shardMap();
  }

  @Override
  public void sweep() {
    long now = clock.nanos();
    var map = map();
    if (map.version() == 0 || now - nextNanos < 0) {
      return;
    }
    nextNanos = now + PERIOD.toNanos();
    if (!shards.leadsCluster()) {
      leading = false;
      placement.balancing().sweep();
      return;
    }
    observe(now);
    boolean waiting = departures.isWaiting(now);
    if (waiting) {
      nextNanos = now + SHORT_PERIOD.toNanos();
    }
    boolean reported = surveyed;
    surveyed = waiting || now - askedNanos >= REPORT_PERIOD.toNanos();
    if (surveyed) {
      askedNanos = now;
      survey.ask();
    }
    if (now - countedNanos >= COUNT_PERIOD.toNanos()) {
      countedNanos = now;
      placement.countCopies(map);
    }
    if (!changing) {
      adjust(map);
    }
    if (!changing) {
      balance(reported, now);
    }
  }

  /// Notes the state of the cluster. Only on the leader.
  private void observe(long now) {
    if (!leading) {
      leading = true;
      departures.lead(now);
      askedNanos = now - REPORT_PERIOD.toNanos();
      balancedNanos = now;
      countedNanos = now;
      surveyed = false;
    }
    silent.observe(survey.members().stream().map(Member::id).toList(), survey::isAlive, now);
    departures.observe(map(), survey.voters(), survey::isAlive);
  }

  private void adjust(ShardMap map) {
    var nodes = nodes(map);
    var update = next(map, nodes);
    if (!update.rows().isEmpty()) {
      changing = true;
      // The next period computes the change again after a refusal.
      shards.submit(
          new Command.UpdateShardMap(update), () -> changing = false, _ -> changing = false);
    }
  }

  private void balance(boolean reported, long now) {
    var runs = placement.balancing();
    var strategy = rules.balancing();
    if (runs.isActive()) {
      runs.sweep();
    } else if (reported && strategy != null) {
      boolean full = now - balancedNanos >= BALANCE_PERIOD.toNanos();
      if (full) {
        balancedNanos = now;
      }
      var kind = full ? BalancingRuns.Kind.FULL : BalancingRuns.Kind.LEADERS;
      runs.start(kind, strategy, this::nodes, Reply.from(_ -> {}, _ -> {}));
    }
  }

  /// The next change of the map. Members are drained before their removal.
  private ShardMapUpdate next(ShardMap map, List<PlacementNode> nodes) {
    var leaving = departures.wanted();
    if (!leaving.isEmpty()) {
      long node = leaving.getFirst();
      return map.put(map.node(node).drainedByForce());
    }
    for (var node : map.nodes()) {
      if (shards.cluster().member(node.id()) == null) {
        return map.sites().forget(node);
      }
    }
    var abandoned = removal.abandoned(map);
    if (abandoned != null) {
      return map.drop(abandoned);
    }
    // A cluster can have thousands of shards, and the same inputs give the same placements.
    if (map.equals(settledMap) && nodes.equals(settledNodes)) {
      return map.place(Collections.emptySortedMap());
    }
    leaderless = false;
    var changes =
        new PlacementRules(map, nodes, survey.reports()::voters, survey.capacity()::maxReplicas)
            .changes(map, maxChanges, this::isMovable);
    settledMap = changes.isEmpty() && !leaderless ? map : null;
    settledNodes = nodes;
    return map.place(changes);
  }

  private boolean isMovable(long shard) {
    boolean led = survey.reports().leader(shard) != 0;
    leaderless |= !led;
    return led;
  }

  private List<PlacementNode> nodes(ShardMap map) {
    var lost = silent.lost(rules.replaceAfter());
    // A datacenter that is silent as a whole has usually lost its link, and returns with its data.
    var heard =
        map.sites().count(survey.voters().stream().filter(survey::isAlive).toList()).keySet();
    lost.removeIf(node -> !map.sites().of(node).isEmpty() && !heard.contains(map.sites().of(node)));
    return survey.voters().stream()
        .map(node ->
            PlacementNode.of(
                map,
                node,
                lost.contains(node),
                silent.isSteady(node) && survey.capacity().hasRoom(map, node)))
        .toList();
  }

  @Nullable ErrorCode refusal(Collection<Long> leaving, boolean replaced) {
    long now = clock.nanos();
    observe(now);
    var refused = departures.refusal(leaving, replaced, now);
    if (refused != null) {
      // A removal waits for new reports.
      nextNanos = now;
      askedNanos = now - REPORT_PERIOD.toNanos();
    }
    return refused;
  }
}
