package io.concordkv.node.transaction;

import io.concordkv.node.cluster.ShardMap;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The nodes that lead shards, as far as this node knows them. Without a replica of a shard, it
/// uses the sender of the latest message from the leader, or asks the nodes of the placement in
/// turn. These pass a message on to the leader.
final class ShardRoutes {
  private final Supplier<ShardMap> map;
  private final LongFunction<@Nullable LocalShard> shards;

  /// The last known leaders of shards without a replica here.
  private final TreeMap<Long, Long> learned = new TreeMap<>();

  private int turn;

  ShardRoutes(Supplier<ShardMap> map, LongFunction<@Nullable LocalShard> shards) {
    this.map = map;
    this.shards = shards;
  }

  /// The node to which a message for the leader of `shard` goes; 0: unknown.
  long leader(long shard) {
    var local = shards.apply(shard);
    if (local != null && local.steps().leadership().leader() != 0) {
      return local.steps().leadership().leader();
    }
    var known = learned.get(shard);
    if (known != null) {
      return known;
    }
    var descriptor = map.get().shard(shard);
    if (descriptor == null || descriptor.placement().isEmpty()) {
      return 0;
    }
    var nodes = descriptor.placement();
    turn = (turn + 1) % nodes.size();
    return nodes.get(turn);
  }

  /// The nodes of which one leads the shard or knows its leader, if it has one.
  List<Long> candidates(long shard) {
    var local = shards.apply(shard);
    long leader = local == null ? 0 : local.steps().leadership().leader();
    var descriptor = map.get().shard(shard);
    if (leader != 0) {
      return List.of(leader);
    }
    // The replicas may still be on their way from the founders to the placement.
    return descriptor == null
        ? List.of()
        : Stream.concat(descriptor.placement().stream(), descriptor.founders().stream())
            .distinct()
            .toList();
  }

  /// Whether the replica here knows another leader than `node`.
  boolean replaced(long shard, long node) {
    var local = shards.apply(shard);
    long leader = local == null ? 0 : local.steps().leadership().leader();
    return leader != 0 && leader != node;
  }

  /// `node` has sent a message as the leader of `shard`.
  void learn(long shard, long node) {
    if (shards.apply(shard) == null && map.get().shard(shard) != null) {
      learned.put(shard, node);
    } else {
      learned.remove(shard);
    }
  }

  /// The known leader did not answer.
  void forget(long shard) {
    learned.remove(shard);
  }
}
