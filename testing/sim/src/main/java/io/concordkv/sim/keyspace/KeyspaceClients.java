package io.concordkv.sim.keyspace;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.table.Member;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.transaction.BankClients;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Creates, moves and drops keyspaces, and writes and reads in them.
///
/// Each key has one writer, which writes increasing numbers one after the other. So a linearizable
/// read returns at least the last acknowledged number, and never more than the last attempted one.
/// Each value names its shard and key.
public final class KeyspaceClients {
  public static final String ISOLATED = "keyspace.isolated";

  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final int MAX_KEYSPACES = 4;
  private static final int MAX_SHARDS = 3;
  private static final int KEYS = 3;
  private static final Partitioning BY_KEY = Partitioning.hashed(HashInput.KEY, 0);

  private final Simulation simulation;
  private final SimCluster cluster;
  private final SplittableRandom chance;
  private final boolean sharded;
  private final boolean quota;

  /// The number of nodes, from the first one on, that every placement must have.
  private final int spared;

  private final TreeMap<Long, List<Register>> registers = new TreeMap<>();
  private int names;
  private boolean stopped;

  /// A key with one writer.
  private static final class Register {
    final String key;
    long tried;
    long acknowledged;

    /// Whether a write has no response. If none comes, the number of later writes would be
    /// uncertain, so the key gets no more.
    boolean writes;

    Register(String key) {
      this.key = key;
    }
  }

  public KeyspaceClients(Simulation simulation, SimCluster cluster, SwarmConfig swarm) {
    sharded = swarm.has(SwarmToggle.SHARDS);
    quota = swarm.has(SwarmToggle.QUOTA);
    spared = swarm.sparesMajority() ? swarm.nodes() - swarm.expendable() : 0;
    this.simulation = simulation;
    this.cluster = cluster;
    chance = simulation.random("keyspaces");
  }

  public void start() {
    simulation
        .world()
        .after(
            PAUSE,
            () -> {
              if (!stopped) {
                act();
                start();
              } else if (spared > 0) {
                abandonLostNodes();
                start();
              }
            });
  }

  public void stop() {
    stopped = true;
  }

  private void act() {
    var up = cluster.serving();
    if (up.isEmpty()) {
      return;
    }
    var node = Objects.requireNonNull(up.get(chance.nextInt(up.size())).up());
    var map = node.defaultShard().stateMachine().shardMap();
    var keyspaces = map.keyspaces().stream().filter(each -> each.id() != 1).toList();
    long own = keyspaces.stream().filter(KeyspaceClients::isOwn).count();
    int kind = chance.nextInt(100);
    Reply<ShardMap> ignored = Reply.from(_ -> {}, _ -> {});
    if (kind < 4 || keyspaces.isEmpty()) {
      if (own < MAX_KEYSPACES) {
        int replicas = spared > 0 ? 0 : chance.nextInt(4);
        var settings = KeyspaceSettings.DEFAULT.withReplicas(replicas).withFlushBytes(4 << 10);
        create(node, settings, ignored);
      }
      return;
    }
    var keyspace = keyspaces.get(chance.nextInt(keyspaces.size()));
    if (kind < 6 && isOwn(keyspace)) {
      node.keyspaces().drop(keyspace.name(), ignored);
    } else if (kind < 14) {
      var placement = map.shardsOf(keyspace.id()).getFirst().placement();
      var nodes = chance.nextBoolean() ? someNodes() : adjacent(placement);
      node.keyspaces().place(keyspace.name(), withSpared(nodes), ignored);
    } else if (!ShardChecks.hasOwnChecks(keyspace.name())) {
      call(map, keyspace, up.get(chance.nextInt(up.size())), kind < 60);
    }
  }

  /// As an operator, takes nodes with lost data out of the placements. No move to them would end.
  private void abandonLostNodes() {
    var leader = cluster.leader();
    var node = leader == null ? null : leader.up();
    if (node == null) {
      return;
    }
    var sound = cluster.keepers().stream().map(SimNode::id).toList();
    var map = node.defaultShard().stateMachine().shardMap();
    for (var shard : map.shards()) {
      if (!sound.containsAll(shard.placement())) {
        var name = Objects.requireNonNull(map.keyspace(shard.keyspace())).name();
        var nodes = shard.placement().stream().filter(sound::contains).toList();
        node.keyspaces().place(name, nodes, Reply.from(_ -> {}, _ -> {}));
        return;
      }
    }
  }

  private void create(Node node, KeyspaceSettings settings, Reply<ShardMap> reply) {
    var name = "k" + names++;
    if (sharded) {
      int shards = chance.nextInt(1, MAX_SHARDS + 1);
      node.keyspaces().create(name, settings, BY_KEY, shards, reply);
    } else {
      node.keyspaces().create(name, settings, reply);
    }
  }

  /// The keyspaces with accounts, splits or a sequencer stay until the end.
  private static boolean isOwn(KeyspaceDescriptor keyspace) {
    return !keyspace.name().startsWith(BankClients.PREFIX)
        && !ShardChecks.hasOwnChecks(keyspace.name());
  }

  /// A placement with one node more or less. So replicas often return soon after their removal,
  /// while messages of the old ones are still on their way.
  private List<Long> adjacent(List<Long> placement) {
    var all = cluster.keepers().stream().map(SimNode::id).toList();
    var nodes = new ArrayList<>(placement);
    long one = all.get(chance.nextInt(all.size()));
    if (!nodes.remove(one) || nodes.isEmpty()) {
      nodes.add(one);
    }
    return nodes;
  }

  private List<Long> withSpared(List<Long> nodes) {
    var needed = cluster.nodes().stream().limit(spared).map(SimNode::id);
    return spared == 0 ? nodes : Stream.concat(needed, nodes.stream()).distinct().toList();
  }

  private List<Long> someNodes() {
    var nodes = new ArrayList<>(cluster.keepers().stream().map(SimNode::id).toList());
    int count = chance.nextInt(1, nodes.size() + 1);
    while (nodes.size() > count) {
      nodes.remove(chance.nextInt(nodes.size()));
    }
    return nodes;
  }

  private void call(ShardMap map, KeyspaceDescriptor keyspace, SimNode at, boolean write) {
    var shards = map.shardsOf(keyspace.id());
    long id = shards.get(shards.size() == 1 ? 0 : chance.nextInt(shards.size())).id();
    var node = at.up();
    var shard = node == null ? null : node.hosted(id);
    if (shard == null) {
      return;
    }
    endAlarms(shard);
    var known = registers.computeIfAbsent(id, _ -> new ArrayList<>());
    var register = known.isEmpty() ? null : known.get(chance.nextInt(known.size()));
    if (register != null && !write) {
      read(shard, register, () -> {}, () -> {});
    } else if (register != null && !register.writes) {
      write(shard, register);
    } else if (known.size() < KEYS || known.stream().allMatch(each -> each.writes)) {
      register = new Register(newKey(new ShardRouter(keyspace, shards), id, known));
      known.add(register);
      write(shard, register);
    }
  }

  /// As an operator, lets a full shard accept writes again.
  private void endAlarms(HostedShard shard) {
    if (quota) {
      shard
          .alarms()
          .list(
              Reply.from(
                  (Answer<List<Alarm>> answer) ->
                      answer
                          .value()
                          .forEach(
                              alarm -> shard.alarms().end(alarm, Reply.from(_ -> {}, _ -> {}))),
                  _ -> {}));
    }
  }

  /// The first key that belongs to the shard and has no writer.
  private static String newKey(ShardRouter router, long shard, List<Register> known) {
    for (int i = 0; ; i++) {
      var key = "key" + i;
      if (router.shard(Bytes.of(key)).id() == shard
          && known.stream().noneMatch(each -> each.key.equals(key))) {
        return key;
      }
    }
  }

  private static String value(HostedShard shard, Register register, long number) {
    return shard.id() + "/" + register.key + "/" + number;
  }

  private static void write(HostedShard shard, Register register) {
    long number = ++register.tried;
    register.writes = true;
    var value = Bytes.of(value(shard, register, number));
    shard.write(
        new Operation.Put(Bytes.of(register.key), value, 0, false, false, false),
        Reply.ofCluster(
            (Answer<Result> _) -> {
              register.acknowledged = number;
              register.writes = false;
            },
            (ConcordException _) -> {}));
  }

  private static void read(HostedShard shard, Register register, Runnable done, Runnable failed) {
    long least = register.acknowledged;
    shard.range(
        RangeQuery.of(Span.of(Bytes.of(register.key))),
        false,
        Reply.ofCluster(
            (Answer<Result.Ranged> answer) -> {
              var pairs = answer.value().pairs();
              var found = pairs.isEmpty() ? "" : pairs.getFirst().value().toUtf8();
              Violation.unless(
                  isExpected(shard, register, least, found),
                  ISOLATED,
                  () ->
                      "shard %d has \"%s\" at %s, acknowledged is %d, tried %d"
                          .formatted(shard.id(), found, register.key, least, register.tried));
              done.run();
            },
            (ConcordException _) -> failed.run()));
  }

  private static boolean isExpected(
      HostedShard shard, Register register, long least, String found) {
    if (found.isEmpty()) {
      return least == 0;
    }
    var prefix = value(shard, register, 0).replaceFirst("0$", "");
    if (!found.startsWith(prefix)) {
      return false;
    }
    long number = Long.parseLong(found.substring(prefix.length()));
    return number >= least && number <= register.tried;
  }

  /// Whether every node has exactly the replicas that the shard map gives it, and all members of a
  /// shard have its whole log.
  public boolean settled() {
    var leader = cluster.leader();
    var leading = leader == null ? null : leader.up();
    if (leading == null) {
      return false;
    }
    var map = leading.defaultShard().stateMachine().shardMap();
    var hosts = hosts(leading, map);
    for (var shard : map.shards()) {
      if (shard.id() == ShardMap.DEFAULT_SHARD) {
        continue;
      }
      if (!hosts.containsAll(shard.placement())) {
        return false;
      }
      long last = -1;
      for (var node : cluster.keepers()) {
        var up = node.up();
        var here = up == null ? null : up.hosted(shard.id());
        if (up == null || (here != null) != shard.placement().contains(node.id())) {
          return false;
        }
        if (here == null) {
          continue;
        }
        var status = here.replica().status();
        boolean complete =
            status.leader() != 0
                && status.applied() == status.last().index()
                && status
                    .configuration()
                    .voters()
                    .equals(new TreeSet<>(map.sites().voters(shard.placement())))
                && !status.configuration().joint()
                && (last == -1 || last == status.applied());
        if (!complete) {
          return false;
        }
        last = status.applied();
      }
    }
    return cluster.sound().stream()
        .allMatch(
            node -> node.up() != null && hasNoDropped(map, Objects.requireNonNull(node.up())));
  }

  /// Whether every drop that has begun has also ended.
  public boolean hasNoClosing() {
    return maps().flatMap(map -> map.keyspaces().stream()).noneMatch(KeyspaceDescriptor::closing);
  }

  /// Whether no node knows that the shard was dropped.
  public boolean exists(long shard) {
    return maps().noneMatch(map -> map.wasDropped(shard));
  }

  private Stream<ShardMap> maps() {
    return cluster.keepers().stream()
        .map(SimNode::up)
        .filter(Objects::nonNull)
        .map(node -> node.defaultShard().stateMachine().shardMap());
  }

  /// The members that may keep replicas. Drained ones keep them only if all voters are drained.
  private static List<Long> hosts(Node leading, ShardMap map) {
    var voters =
        leading.defaultShard().stateMachine().members().stream()
            .filter(member -> member.type() == MemberType.VOTER)
            .map(Member::id)
            .toList();
    var accepting = voters.stream().filter(id -> !map.node(id).draining()).toList();
    return accepting.isEmpty() ? voters : accepting;
  }

  private static boolean hasNoDropped(ShardMap map, Node node) {
    return node.hosted().stream().noneMatch(shard -> map.wasDropped(shard.id()));
  }

  /// Reads every key at every member of its shard. Returns the keys without a response so far.
  public Set<String> readEverything() {
    var open = new TreeSet<String>();
    for (var node : cluster.keepers()) {
      var up = node.up();
      if (up == null) {
        continue;
      }
      for (var shard : up.hosted()) {
        for (var register : registers.getOrDefault(shard.id(), List.of())) {
          var name = node.name() + " " + value(shard, register, register.acknowledged);
          open.add(name);
          readAtLast(shard, register, () -> open.remove(name));
        }
      }
    }
    return open;
  }

  /// Reads until there is a response: a node may have too many requests.
  private void readAtLast(HostedShard shard, Register register, Runnable done) {
    read(
        shard,
        register,
        done,
        () -> simulation.world().after(PAUSE, () -> readAtLast(shard, register, done)));
  }

  /// The replicas of all nodes, for a message.
  public String describe() {
    var text = new StringBuilder();
    for (var node : cluster.nodes()) {
      var up = node.up();
      text.append('\n').append(node.name());
      if (up == null) {
        text.append(" down");
        continue;
      }
      for (var shard : up.defaultShard().stateMachine().shardMap().shards()) {
        text.append(' ').append(shard.id()).append(shard.placement());
      }
      for (var shard : up.hosted()) {
        text.append("\n  ").append(shard.id()).append(": ").append(shard.replica().status());
      }
    }
    return text.toString();
  }
}
