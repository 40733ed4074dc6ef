package io.concordkv.node.control;

import io.concordkv.base.env.Clock;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.placement.BalancingStrategy;
import io.concordkv.node.placement.PlacementNode;
import io.concordkv.node.placement.ShardBalancer;
import io.concordkv.node.placement.ShardBalancer.Plan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Executes a series of runs of the [ShardBalancer], until one finds nothing to do. Each run waits
/// for the moves of the previous one, and for new reports. Nothing is stored. On the loop.
final class BalancingRuns {
  /// A node with an older report is frozen or overloaded, and takes no part.
  private static final Duration FRESH = Duration.ofSeconds(3);

  /// Time after which the next run starts although replicas still move.
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /// Time after its last move for which a manual series waits for replicas.
  private static final Duration MANUAL_PATIENCE = Duration.ofHours(1);

  /// A single misplaced leader waits for a full run. An operator may have just moved it.
  private static final int MIN_URGENT_LEADERS = 2;

  /// A node leaves the series after this many successive runs in which it took no offered leader.
  private static final int MAX_REFUSALS = 3;

  /// A series ends after this many changes of one shard, because something undoes its moves.
  private static final int MAX_SHARD_CHANGES = 12;

  enum Kind {
    /// Automatic, for many misplaced leaders. It moves no replicas.
    LEADERS,
    /// Automatic, for replicas and leaders.
    FULL,
    /// Requested by a user, on any node.
    MANUAL
  }

  private final Clock clock;
  private final ControlledShards shards;
  private final LoadSurvey survey;

  /// The last series, running or ended, or null.
  private @Nullable Series current;

  BalancingRuns(Clock clock, ControlledShards shards, LoadSurvey survey) {
    this.clock = clock;
    this.shards = shards;
    this.survey = survey;
  }

  boolean isActive() {
    return current != null && !current.ended;
  }

  /// Starts a series from the known reports, in place of the current one.
  ///
  /// @param reply receives the moves of the first run
  void start(
      Kind kind,
      BalancingStrategy strategy,
      Function<ShardMap, List<PlacementNode>> nodes,
      Reply<Plan> reply) {
    current = new Series(kind, strategy, nodes);
    current.run(reply);
  }

  /// Continues the series. Call this about once a second.
  void sweep() {
    if (current != null && !current.ended) {
      current.sweep();
    }
  }

  private final class Series {
    private final Kind kind;
    private final BalancingStrategy strategy;
    private final Function<ShardMap, List<PlacementNode>> nodes;
    private final TreeSet<Long> moving = new TreeSet<>();
    private final TreeMap<Long, Integer> changes = new TreeMap<>();
    private final TreeMap<Long, Integer> refusals = new TreeMap<>();

    /// The leaders that the last plan has chosen, by shard.
    private Map<Long, Long> offeredLeaders = new TreeMap<>();

    /// The time of the last run.
    private long ranNanos;

    /// The time of the last run that planned a change.
    private long movedNanos;

    /// Whether a run of this series has moved replicas.
    private boolean movedReplicas;

    /// Whether a change of the shard map is on its way through the log.
    private boolean submitting;

    /// Whether the nodes were asked for new reports since the last run.
    private boolean asked;

    /// Whether the series makes no further run.
    private boolean ended;

    Series(Kind kind, BalancingStrategy strategy, Function<ShardMap, List<PlacementNode>> nodes) {
      this.kind = kind;
      this.strategy = strategy;
      this.nodes = nodes;
    }

    void sweep() {
      ended = kind != Kind.MANUAL && !shards.leadsCluster();
      if (ended || submitting) {
        return;
      }
      moving.removeIf(id -> {
        var shard = shards.cluster().shardMap().shard(id);
        return shard == null || survey.reports().isSettled(shard);
      });
      if (asked && (moving.isEmpty() || clock.nanos() - ranNanos >= PATIENCE.toNanos())) {
        countRefusals();
        run(Reply.from(_ -> {}, _ -> {}));
      } else {
        asked = true;
        survey.ask();
      }
    }

    private void countRefusals() {
      var accepted = new TreeMap<Long, Boolean>();
      offeredLeaders.forEach((shard, to) ->
          accepted.merge(to, survey.reports().leader(shard) == to, Boolean::logicalOr));
      accepted.forEach(
          (node, any) -> refusals.put(node, any ? 0 : refusals.getOrDefault(node, 0) + 1));
      offeredLeaders = new TreeMap<>();
    }

    void run(Reply<Plan> reply) {
      asked = false;
      ranNanos = clock.nanos();
      var map = shards.cluster().shardMap();
      var plan = plan(map);
      if (plan.isEmpty()) {
        ended =
            kind != Kind.MANUAL
                || moving.isEmpty()
                || ranNanos - movedNanos >= MANUAL_PATIENCE.toNanos();
        reply.done(plan);
        return;
      }
      boolean first = changes.isEmpty();
      movedNanos = ranNanos;
      Stream.concat(plan.placements().keySet().stream(), plan.leaders().keySet().stream())
          .forEach(shard -> ended |= changes.merge(shard, 1, Integer::sum) >= MAX_SHARD_CHANGES);
      if (plan.placements().isEmpty()) {
        transfer(plan, reply);
        return;
      }
      submitting = true;
      // The plan is valid for this map only. After a refusal, the next run makes a new one.
      shards.submit(
          new Command.UpdateShardMap(map.place(plan.placements())),
          () -> {
            submitting = false;
            movedReplicas = true;
            moving.addAll(plan.placements().keySet());
            transfer(plan, reply);
          },
          refused -> {
            submitting = false;
            ended |= first;
            reply.failed(refused);
          });
    }

    private Plan plan(ShardMap map) {
      var all =
          nodes.apply(map).stream()
              .map(node -> takesPart(node.id()) ? node : node.unready())
              .toList();
      var loads = survey.reports().loads(map);
      if (kind != Kind.LEADERS) {
        return ShardBalancer.plan(map, all, loads, strategy, movedReplicas);
      }
      var plan = ShardBalancer.planLeaders(map, all, loads, strategy);
      return changes.isEmpty() && plan.leaders().size() < MIN_URGENT_LEADERS
          ? new Plan(new TreeMap<>(), new TreeMap<>())
          : plan;
    }

    private boolean takesPart(long node) {
      return survey.reports().hasReportedSince(node, clock.nanos() - FRESH.toNanos())
          && refusals.getOrDefault(node, 0) < MAX_REFUSALS;
    }

    private void transfer(Plan plan, Reply<Plan> reply) {
      offeredLeaders = plan.leaders();
      offeredLeaders.forEach((shard, to) -> {
        long leader = survey.reports().leader(shard);
        if (leader != 0) {
          survey.transfer(shard, leader, to);
        }
      });
      reply.done(plan);
    }
  }
}
