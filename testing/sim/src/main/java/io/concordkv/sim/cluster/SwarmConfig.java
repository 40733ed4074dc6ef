package io.concordkv.sim.cluster;

import io.concordkv.node.api.LeaderRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.raft.RaftConfig;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.IntStream;

/// Test configuration drawn from a seed: the enabled kinds of faults and the node options. This is
/// swarm testing (Groce et al., ISSTA 2012): without some kinds of faults, the others reach deeper
/// states.
///
/// @param drawn toggles that the seed switches on, before the setup switches some of them off
/// @param peaceMillis average time between two faults, in milliseconds
/// @param keys number of keys that clients share
/// @param priorities leader priorities of the nodes
/// @param leaseDrifts configured clock drift of each node, in percent. A node with 0 has no read
///   leases
public record SwarmConfig(
    RunSetup setup,
    int nodes,
    Set<SwarmToggle> drawn,
    long peaceMillis,
    int clients,
    int keys,
    List<Integer> priorities,
    List<Integer> leaseDrifts,
    NodeConfig config) {
  /// One in this number of seeds gives the nodes different read lease settings. This happens in
  /// practice while an operator changes the setting.
  private static final int MIXED_ONE_IN = 3;

  /// Clock rate error in parts per million, unless read leases tolerate more.
  private static final long CLOCK_DRIFT = 500;

  private static final long DROP_MILLIS = 5000;

  /// One percent, in parts per million.
  private static final long PERCENT = 10_000;

  /// @param streams returns a new random stream for each name, so that no choice changes another
  public static SwarmConfig draw(RunSetup setup, Function<String, SplittableRandom> streams) {
    Function<String, SplittableRandom> own = name -> streams.apply("swarm/" + name);
    var drawn = EnumSet.noneOf(SwarmToggle.class);
    for (var toggle : SwarmToggle.values()) {
      if (own.apply(toggle.name()).nextInt(4) < toggle.quarters()) {
        drawn.add(toggle);
      }
    }
    drawn.addAll(setup.on());
    boolean separate = !setup.on().contains(SwarmToggle.ALL_FAULTS);
    if (separate && setup.on().contains(SwarmToggle.KEYSPACES)) {
      drawn.removeAll(Set.of(SwarmToggle.ROT, SwarmToggle.MEMBERS));
    } else if (setup.on().contains(SwarmToggle.MEMBERS)) {
      drawn.remove(SwarmToggle.ROT);
    }
    if (setup.beyond()) {
      drawn.add(SwarmToggle.ROT);
    }
    if (drawn.contains(SwarmToggle.ROT)) {
      drawn.remove(SwarmToggle.MEMBERS);
    }
    if (separate && (drawn.contains(SwarmToggle.ROT) || drawn.contains(SwarmToggle.MEMBERS))) {
      drawn.remove(SwarmToggle.KEYSPACES);
    }
    if (!drawn.contains(SwarmToggle.KEYSPACES)) {
      drawn.removeAll(Set.of(SwarmToggle.TRANSACTIONS, SwarmToggle.SHARDS));
    }
    int clients = own.apply("clients").nextInt(2, 12);
    int nodes = setup.nodes() == 0 ? nodes(own.apply("nodes")) : setup.nodes();
    boolean sites = drawn.contains(SwarmToggle.SITES);
    if (sites && setup.nodes() == 0) {
      nodes = own.apply("siteNodes").nextInt(2, 6);
    }
    var knobs = new DrawnSettings(own);
    var drawnConfig = knobs.draw(drawn.contains(SwarmToggle.READ_LEASES));
    var background = drawnConfig.background();
    if (drawn.contains(SwarmToggle.QUOTA) && !setup.off().contains(SwarmToggle.QUOTA)) {
      background = background.toBuilder().quotaBytes(knobs.quotaBytes()).build();
    }
    if (drawn.contains(SwarmToggle.RETENTION) && !setup.off().contains(SwarmToggle.RETENTION)) {
      background = background.toBuilder().retention(knobs.retention()).build();
    }
    if (drawn.contains(SwarmToggle.BACKUPS) && own.apply("journalBytes").nextInt(3) == 0) {
      background = background.toBuilder().journalBytes(8 << 10).build();
    }
    var config = drawnConfig.toBuilder().background(background).build();
    return new SwarmConfig(
        setup,
        nodes,
        drawn,
        own.apply("peace").nextLong(400, 2000),
        setup.clients() < 0 ? clients : setup.clients(),
        own.apply("keys").nextInt(1, 9),
        priorities(own.apply("priorities"), nodes),
        leaseDrifts(own.apply("leaseDrifts"), nodes, config.leaders().leaseDriftPercent()),
        config);
  }

  /// Draws the number of nodes: mostly three or five, and sometimes another number for coverage.
  private static int nodes(SplittableRandom chance) {
    int drawn = chance.nextInt(20);
    return switch (drawn) {
      case 0 -> 1;
      case 1 -> 2;
      case 2 -> 4;
      case 3 -> 7;
      default -> drawn < 13 ? 3 : 5;
    };
  }

  /// Draws the leader priorities. They differ in one of four seeds; otherwise all nodes have the
  /// highest priority.
  private static List<Integer> priorities(SplittableRandom chance, int nodes) {
    int highest = RaftConfig.HIGHEST_PRIORITY;
    boolean differ = chance.nextInt(4) == 0;
    return IntStream.range(0, nodes)
        .mapToObj(_ -> differ ? chance.nextInt(highest + 1) : highest)
        .toList();
  }

  /// Draws the read lease drifts of the nodes, in percent. In a mixed cluster, some nodes make no
  /// lease promise to a leader. Others have a shorter lease as leaders.
  private static List<Integer> leaseDrifts(SplittableRandom chance, int nodes, int percent) {
    boolean differ = percent > 0 && chance.nextInt(MIXED_ONE_IN) == 0;
    return IntStream.range(0, nodes)
        .mapToObj(_ ->
            switch (differ ? chance.nextInt(5) : 4) {
              case 0, 1 -> 0;
              case 2 -> chance.nextInt(percent, LeaderRules.MAX_DRIFT_PERCENT + 1);
              default -> percent;
            })
        .toList();
  }

  /// Returns the configuration of node `number`, counted from 0.
  public NodeConfig config(int number) {
    int priority = priorities.get(number % priorities.size());
    int drift = leaseDrifts.get(number % leaseDrifts.size());
    return config.toBuilder()
        .leaders(new LeaderRules(drift, priority, config.leaders().deadlocks(), maxRoundTrip()))
        .build();
  }

  /// The longest round trip between datacenters that the election timeout allows.
  public Duration maxRoundTrip() {
    return has(SwarmToggle.SITES) ? config.electionTimeout().dividedBy(10) : Duration.ZERO;
  }

  /// Clock drift that read leases tolerate, in percent; 0 if read leases are off.
  public int leaseDriftPercent() {
    return config.leaders().leaseDriftPercent();
  }

  /// Largest clock rate error, in parts per million, fast or slow; 0 without [SwarmToggle#CLOCKS].
  /// With read leases, it is at least the largest error that they must tolerate.
  public long maxClockRate() {
    return has(SwarmToggle.CLOCKS) ? Math.max(CLOCK_DRIFT, leaseDriftPercent() * PERCENT / 2) : 0;
  }

  /// Draws the rate error of a clock, in parts per million. Two of three clocks have the largest
  /// error.
  long clockRate(SplittableRandom chance) {
    long most = maxClockRate();
    return switch (chance.nextInt(3)) {
      case 0 -> -most;
      case 1 -> most;
      default -> chance.nextLong(-most, most + 1);
    };
  }

  public boolean has(SwarmToggle toggle) {
    boolean possible =
        switch (toggle) {
          case TRANSACTIONS, SHARDS, SPLITS, ORDER -> has(SwarmToggle.KEYSPACES);
          case LOCKS, DROPS -> has(SwarmToggle.TRANSACTIONS);
          default -> true;
        };
    return possible && drawn.contains(toggle) && !setup.off().contains(toggle);
  }

  /// Time by which the faults last longer, so that a drop without a quorum can end among them.
  public long dropMillis() {
    return has(SwarmToggle.DROPS) ? DROP_MILLIS : 0;
  }

  /// Whether a new keyspace gets a replica on each node.
  public boolean replicatesEverywhere() {
    return has(SwarmToggle.ROT);
  }

  /// Whether only the last [#expendable] nodes get damaged data, and all other nodes have a replica
  /// of each keyspace. Damaged replicas are then a minority of each shard, however they move.
  public boolean sparesMajority() {
    return has(SwarmToggle.ROT) && has(SwarmToggle.KEYSPACES);
  }

  /// Number of nodes that may fail for good while the remaining nodes must still serve.
  public int expendable() {
    return (nodes - 1) / 2;
  }
}
