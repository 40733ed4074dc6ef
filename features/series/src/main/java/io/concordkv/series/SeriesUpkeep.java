package io.concordkv.series;

import io.concordkv.base.ConcordException;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.edge.local.NodeAnswers;
import io.concordkv.node.HostedShard;
import io.concordkv.node.LocalShards;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.ShardRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The replicas with series on this member. One virtual thread maintains those that it leads; it
/// starts with the first keyspace for series.
final class SeriesUpkeep implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SeriesUpkeep.class);
  private static final long PAUSE_MILLIS = 1000;

  /// The keys of the tails and batches of all shards take about 5% of the memory.
  private static final long BUDGET_BYTES_PER_TAIL = 4096;

  private static final long MIN_SHARD_TAILS = 256;

  private final LocalShards shards;
  private final MemoryBudget memory;
  private final SeriesRetention retention;
  private final Map<HostedShard, SeriesReplica> replicas = new ConcurrentHashMap<>();
  private final CountDownLatch closed = new CountDownLatch(1);

  // Only the loop uses these fields.
  private ShardMap map = ShardMap.EMPTY;
  private boolean started;

  SeriesUpkeep(LocalShards shards, MemoryBudget memory, SeriesRetention retention) {
    this.shards = shards;
    this.memory = memory;
    this.retention = retention;
  }

  /// Begins to follow the shard map.
  void start() {
    shards.observeMap(next -> {
      map = next;
      if (!started
          && !map.declarations().isEmpty()
          && !map.declarations().all(Declaration.Kind.SERIES).isEmpty()) {
        started = true;
        var _ = Thread.ofVirtual().name("series").start(this::run);
      }
    });
  }

  SeriesReplica replica(HostedShard shard) {
    return replicas.computeIfAbsent(
        shard,
        _ -> new SeriesReplica(shard, shards.loop(), memory, retention, this::maxShardTails));
  }

  private long maxShardTails() {
    return Math.max(
        MIN_SHARD_TAILS,
        memory.totalBytes() / BUDGET_BYTES_PER_TAIL / Math.max(1, replicas.size()));
  }

  private void run() {
    try {
      while (!closed.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
        try {
          NodeAnswers.<List<Runnable>>ofCluster(reply -> shards.loop().inspect(this::survey, reply))
              .forEach(Runnable::run);
        } catch (ConcordException e) {
          LOG.debug("upkeep of series postponed cause={}", e.getMessage());
        } catch (RuntimeException e) {
          LOG.error("upkeep of series failed", e);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// Returns the work for each shard that this member leads. On the loop.
  private List<Runnable> survey() {
    replicas.forEach((shard, replica) -> {
      if (!shard.equals(shards.find(shard.id()))) {
        replicas.remove(shard);
        replica.close();
      }
    });
    var current = map;
    var work = new ArrayList<Runnable>();
    for (var declared : current.declarations().all(Declaration.Kind.SERIES)) {
      int keyspace = declared.keyspace();
      for (var shard : current.shardsOf(keyspace)) {
        var hosted = shard.reserved() ? null : shards.find(shard.id());
        if (hosted != null) {
          var replica = replica(hosted);
          if (hosted.status().leader() == shards.member()
              && hosted.stateMachine().journal().role() == ShardRole.PRIMARY) {
            work.add(
                () -> replica.maintain(keyspace, SeriesDeclarations.settings(current, keyspace)));
          }
        }
      }
    }
    return work;
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
