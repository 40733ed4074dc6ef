package io.concordkv.node.join;

import io.concordkv.base.env.Env;
import io.concordkv.node.HostedShard;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.control.ClusterPlacement;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;

/// Finds out, once after a start, when each replica of this node votes and has the acknowledged
/// writes of its shard. Until then, the stop of another member could cost a keyspace its quorum.
///
/// A replica with a leader is awaited without a limit. Any other counts for [#PATIENCE], so that a
/// keyspace without a quorum does not keep the member unready. Afterwards, it awaits the
/// [VoterConnections].
public final class ReplicaCatchUp {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(100);

  /// A probe waits for this number of polls before it fails.
  private static final int POLLS_OF_PROBE = 8;

  private static final int MAX_NAMED = 10;

  private final Env env;
  private final LocalShards shards;
  private final VoterConnections connections;
  private final TreeSet<Long> current = new TreeSet<>();
  private final TreeSet<Long> reading = new TreeSet<>();

  /// The keyspaces whose replicas have not caught up.
  private List<String> behind = List.of("default");

  /// The start of the wait for the replicas, which is limited.
  private long sinceNanos;

  private boolean stopped;

  private ReplicaCatchUp(Env env, LocalShards shards, ClusterPlacement placement) {
    this.env = env;
    this.shards = shards;
    connections = new VoterConnections(env, shards.loop(), placement);
  }

  /// Starts the wait. Any thread may call it.
  public static ReplicaCatchUp start(Env env, LocalShards shards, ClusterPlacement placement) {
    var catchUp = new ReplicaCatchUp(env, shards, placement);
    shards.defaultShard().whenReady(catchUp::sweep);
    return catchUp;
  }

  /// Reports the awaited keyspaces or voters to `then`, on the loop. The text is empty if the wait
  /// has ended. Any thread may call it.
  public void check(Consumer<String> then) {
    env.loop().post(() -> check(POLLS_OF_PROBE, then));
  }

  private void check(int polls, Consumer<String> then) {
    var problem =
        behind.isEmpty()
            ? connections.problem()
            : "the replicas of these keyspaces are catching up: " + String.join(", ", behind);
    if (problem.isEmpty() || polls == 0 || stopped) {
      then.accept(problem);
    } else {
      env.loop().after(POLL, () -> check(polls - 1, then));
    }
  }

  private void sweep() {
    shards.loop().inspect(this::advance, Reply.from(this::advanced, _ -> stopped = true));
  }

  private void advanced(boolean done) {
    if (done) {
      connections.start();
    } else {
      env.loop().after(POLL, this::sweep);
    }
  }

  private boolean advance() {
    var cluster = shards.defaultShard();
    if (cluster.memberType() != MemberType.VOTER) {
      // No other keyspace needs its data.
      behind = List.of();
    } else if (!current.contains(ShardMap.DEFAULT_SHARD)) {
      // The map names the replicas, so it comes first.
      sinceNanos = env.clock().nanos();
      read(cluster);
    } else {
      var map = cluster.stateMachine().shardMap();
      var awaited = map.shards().stream().filter(this::isAwaited).toList();
      behind =
          awaited.stream()
              .map(shard -> map.nameOfShard(shard.id()))
              .distinct()
              .limit(MAX_NAMED)
              .toList();
    }
    return behind.isEmpty();
  }

  private boolean isAwaited(ShardDescriptor shard) {
    if (current.contains(shard.id())) {
      return false;
    }
    boolean patient = env.clock().nanos() - sinceNanos < PATIENCE.toNanos();
    if (!shard.placement().contains(shards.member())) {
      return patient && lacksReplica(shard);
    }
    var hosted = shards.find(shard.id());
    if (hosted == null || hosted.replica().status().leader() == 0) {
      return patient;
    }
    if (hosted.replica().status().configuration().voters().contains(shards.member())) {
      read(hosted);
    }
    return true;
  }

  /// Whether a replica is about to be placed, perhaps here, as after the replacement of a member.
  private boolean lacksReplica(ShardDescriptor shard) {
    var cluster = shards.defaultShard().stateMachine();
    var keyspace = cluster.shardMap().keyspace(shard.keyspace());
    var voters =
        cluster.members().stream()
            .filter(each -> each.type() == MemberType.VOTER && !cluster.departs(each.id()))
            .map(Member::id)
            .toList();
    int replicas = keyspace == null ? 0 : keyspace.settings().replicas();
    int wanted = replicas == 0 ? voters.size() : Math.min(replicas, voters.size());
    return shard.placement().stream().filter(voters::contains).count() < wanted;
  }

  /// A linearizable read ends when the replica has applied all earlier writes. A failed one is
  /// repeated, until a drop or a split takes the shard out of the map.
  private void read(HostedShard shard) {
    long id = shard.id();
    if (current.contains(id) || !reading.add(id)) {
      return;
    }
    shard
        .membership()
        .list(
            true,
            Reply.<Answer<List<Member>>>ofCluster(_ -> current.add(id), _ -> reading.remove(id)));
  }
}
