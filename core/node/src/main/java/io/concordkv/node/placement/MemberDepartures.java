package io.concordkv.node.placement;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.NodeDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Holds back the removal of members until the keyspaces can do without them, on the leader of the
/// default shard.
///
/// | member | condition |
/// |---|---|
/// | removed while it runs | it has no replicas; they first move to other members |
/// | dead, or replaced by another member | each of its shards is not moving, and has a quorum on the other members |
///
/// The shard map has only the wanted placements. The load reports say which nodes have a replica,
/// and whose votes a shard needs. Only a report of the shard's leader on the present map counts:
/// after an older one, the shard may have moved to the leaving member. A shard that has never had a
/// leader needs its founders.
public final class MemberDepartures {
  /// A new leader waits this long for the reports of all nodes. Afterwards, a node that is
  /// connected but does not report no longer delays a removal.
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  /// What a shard needs of the leaving members.
  private enum Need {
    NONE,
    /// The shard has no leader, or its report is too old. Nothing can move or is known to move.
    POSSIBLE,
    /// The leader of the shard has to move replicas first.
    UNTIL_MOVED
  }

  private final LoadReports reports;

  /// Members to drain before their removal.
  private final TreeSet<Long> wanted = new TreeSet<>();

  /// From which version of the shard map on no placement has a drained node.
  private final TreeMap<Long, Long> unplacedSince = new TreeMap<>();

  /// The shard map at the last observation.
  private ShardMap map = ShardMap.EMPTY;

  /// The members at that time.
  private Collection<Long> members = new TreeSet<>();

  /// Tells whether a node is running.
  private LongPredicate alive = _ -> false;

  /// The time at which this node became the leader.
  private long leadingSinceNanos;

  public MemberDepartures(LoadReports reports) {
    this.reports = reports;
  }

  /// Starts anew, because this node has become the leader.
  public void lead(long nowNanos) {
    leadingSinceNanos = nowNanos;
    wanted.clear();
    unplacedSince.clear();
  }

  /// Notes the present state of the cluster.
  ///
  /// @param members the members that can have replicas
  /// @param alive whether a member is connected
  public void observe(ShardMap map, Collection<Long> members, LongPredicate alive) {
    this.map = map;
    this.members = members;
    this.alive = alive;
    wanted.removeIf(node -> map.node(node).forced() || !members.contains(node));
    if (map.nodes().stream().noneMatch(NodeDescriptor::draining)) {
      unplacedSince.clear();
      return;
    }
    var placed = new TreeSet<Long>();
    map.shards().forEach(shard -> placed.addAll(shard.placement()));
    unplacedSince.keySet().removeIf(node -> placed.contains(node) || !map.node(node).draining());
    for (var node : map.nodes()) {
      if (node.draining() && !placed.contains(node.id())) {
        unplacedSince.putIfAbsent(node.id(), map.version());
      }
    }
  }

  /// Members to drain before their removal.
  public SortedSet<Long> wanted() {
    return Collections.unmodifiableSortedSet(wanted);
  }

  /// Whether new reports are needed soon: a node is drained by force, or has not reported yet.
  public boolean isWaiting(long nowNanos) {
    return !wanted.isEmpty()
        || isIncomplete(nowNanos)
        || map.nodes().stream()
            .anyMatch(node -> node.forced() && alive.test(node.id()) && !isEmpty(node.id()));
  }

  private boolean isIncomplete(long nowNanos) {
    return nowNanos - leadingSinceNanos < PATIENCE.toNanos()
        && members.stream().anyMatch(each -> alive.test(each) && !reports.hasReported(each));
  }

  /// Returns the reason why the members may not leave yet, or null if they may. After a refusal,
  /// their replicas begin to move to other members.
  public @Nullable ErrorCode refusal(Collection<Long> leaving, boolean replaced, long nowNanos) {
    if (leaving.stream().anyMatch(node -> isNeededWitness(node, leaving))) {
      return ErrorCode.KEYSPACE_NEEDS_MEMBER;
    }
    var holders =
        leaving.stream().filter(members::contains).filter(node -> !isEmpty(node)).toList();
    if (map.shards().size() == 1 || holders.isEmpty()) {
      return null;
    }
    if (isIncomplete(nowNanos)) {
      return ErrorCode.KEYSPACE_NEEDS_MEMBER;
    }
    var needs = EnumSet.noneOf(Need.class);
    map.shards().forEach(shard -> needs.add(need(shard, holders)));
    if (needs.contains(Need.UNTIL_MOVED)) {
      wanted.addAll(holders);
    } else if (!replaced && holders.stream().anyMatch(this::hasReplicas)) {
      holders.stream().filter(alive::test).forEach(wanted::add);
    } else if (!needs.contains(Need.POSSIBLE)) {
      return null;
    }
    return ErrorCode.KEYSPACE_NEEDS_MEMBER;
  }

  /// A witness has nothing to move. It may leave while each of its shards is settled, and has a
  /// connected majority without it.
  private boolean isNeededWitness(long node, Collection<Long> leaving) {
    if (members.contains(node) || !map.nodes().contains(map.node(node))) {
      return false;
    }
    return map.shards().stream()
        .filter(shard -> shard.id() != ShardMap.DEFAULT_SHARD)
        .anyMatch(shard -> {
          var wanted = map.sites().voters(shard.placement());
          boolean involved = wanted.contains(node) || reports.voters(shard.id()).contains(node);
          long staying =
              shard.placement().stream()
                  .filter(each -> alive.test(each) && !leaving.contains(each))
                  .count();
          return need(shard, List.of(node)) != Need.NONE
              || (involved
                  && (!reports.isSettled(shard) || 2 * staying <= shard.placement().size() + 1));
        });
  }

  /// Whether a running member has reported, and has replicas or is about to get one.
  private boolean hasReplicas(long node) {
    return members.contains(node)
        && alive.test(node)
        && reports.hasReported(node)
        && !isEmpty(node);
  }

  /// Whether a node has no replica, and gets none.
  private boolean isEmpty(long node) {
    var since = unplacedSince.get(node);
    return since != null
        && reports.version(node) >= since
        && reports.replicas(node).stream()
            .allMatch(replica -> replica.shard() == ShardMap.DEFAULT_SHARD);
  }

  private Need need(ShardDescriptor shard, List<Long> leaving) {
    if (shard.id() == ShardMap.DEFAULT_SHARD) {
      return Need.NONE;
    }
    var known = reports.replica(shard.id());
    var voters = known == null || known.voters().isEmpty() ? shard.founders() : known.voters();
    boolean involved =
        leaving.stream()
            .anyMatch(node -> voters.contains(node) || shard.placement().contains(node));
    long leader = reports.leader(shard.id());
    if (leader == 0 || !alive.test(leader)) {
      // Nothing is gained by waiting for a shard that has lost its quorum on other members.
      return involved || hasQuorum(shard.placement(), alive) ? Need.POSSIBLE : Need.NONE;
    }
    if (reports.version(leader) < map.version()) {
      return Need.POSSIBLE;
    }
    boolean survives =
        reports.isSettled(shard) && hasQuorum(voters, node -> !leaving.contains(node));
    return !involved || survives ? Need.NONE : Need.UNTIL_MOVED;
  }

  /// Whether a majority of `nodes` are members of the cluster that `count`.
  private boolean hasQuorum(List<Long> nodes, LongPredicate count) {
    return nodes.stream().filter(members::contains).filter(count::test).count() > nodes.size() / 2;
  }
}
