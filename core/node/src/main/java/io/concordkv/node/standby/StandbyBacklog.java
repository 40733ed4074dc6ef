package io.concordkv.node.standby;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.copy.ClusterSource;
import io.concordkv.node.copy.CopyContext;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/// Waits until the cut of a standby has the keyspaces, settings and changes that its primary has at
/// the start. On the loop of any member.
final class StandbyBacklog {
  private static final Duration PATIENCE = Duration.ofSeconds(5);
  private static final Duration PAUSE = Duration.ofMillis(250);
  private static final int MAX_NAMES = 20;

  private final CopyContext context;
  private final ClusterSource primary;
  private final long startNanos;

  /// The first position that the primary has reported for each shard.
  private final TreeMap<Long, Long> goals = new TreeMap<>();

  StandbyBacklog(CopyContext context, ClusterSource primary) {
    this.context = context;
    this.primary = primary;
    startNanos = context.env().clock().nanos();
  }

  /// Fails with the names of the keyspaces that still lag after [#PATIENCE].
  void await(Completion<Boolean> reply) {
    primary.catalog(
        reply.after(catalog ->
            primary.positions(
                catalog.shardIds().stream().filter(id -> !goals.containsKey(id)).toList(),
                reply.after(positions -> {
                  goals.putAll(positions.byShard());
                  decide(lagging(catalog), reply);
                }))));
  }

  private void decide(List<String> lagging, Completion<Boolean> reply) {
    if (lagging.isEmpty()) {
      reply.done(true);
    } else if (context.env().clock().nanos() - startNanos < PATIENCE.toNanos()) {
      context.env().loop().after(PAUSE, () -> await(reply));
    } else {
      reply.failed(
          PairCommands.refusal(
              "the standby lacks changes of %s. Nothing was compared. Check `concord standby status`"
                  .formatted(String.join(", ", lagging))));
    }
  }

  private List<String> lagging(ClusterCatalog catalog) {
    var copies = context.copies();
    var names = new TreeSet<String>();
    for (var keyspace : catalog.keyspaces()) {
      if (!keyspace.equals(copies.keyspaces().get(keyspace.id()))
          || !keyspace.shards().stream().allMatch(shard -> hasReached(shard.id()))) {
        names.add(keyspace.name());
      }
    }
    var present = new TreeSet<>(catalog.shardIds());
    copies.liveShards().stream()
        .filter(shard -> !present.contains(shard.source()))
        .forEach(shard -> names.add(context.map().nameOfShard(shard.local())));
    return names.stream().limit(MAX_NAMES).toList();
  }

  /// A shard without a leader in the primary has no goal.
  private boolean hasReached(long shard) {
    var copy = context.copies().shards().get(shard);
    return copy != null
        && copy.isLive()
        && copy.position() >= goals.getOrDefault(shard, ShardPositions.DROPPED);
  }
}
