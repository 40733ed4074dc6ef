package io.concordkv.index.service;

import com.google.protobuf.InvalidProtocolBufferException;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.edge.metrics.MetricSource;
import io.concordkv.node.HostedShard;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.proto.v1.IndexDeclaration;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Runs an [IndexFollower] for each declared index and each replica on this member. Without a
/// declaration, it has no thread and no file, and loads no class of Lucene.
public final class LocalIndexes implements MetricSource {
  private static final String ROOT = "indexes";
  private static final int STOP_SECONDS = 2;

  private final Env env;
  private final LocalShards shards;
  private final KeyspaceChanges keyspaces;

  /// By directory. `this` guards changes, and the next fields.
  private final Map<String, IndexFollower> followers = new ConcurrentHashMap<>();

  private final Map<String, CompletableFuture<?>> ending = new HashMap<>();
  private volatile @Nullable IndexResources shared;
  private boolean stopped;

  public LocalIndexes(Env env, LocalShards shards, KeyspaceChanges keyspaces) {
    this.env = env;
    this.shards = shards;
    this.keyspaces = keyspaces;
  }

  /// Begins to follow the shard map. Blocks.
  public void start() {
    var stored = stored();
    shards.observeMap(this::follow);
    if (!stored.isEmpty()) {
      // The local map may be older than the files.
      shards
          .defaultShard()
          .whenReady(() -> keyspaces.map(Reply.from(map -> discardOthers(map, stored), _ -> {})));
    }
  }

  private List<String> stored() {
    try {
      return env.files().exists(ROOT) ? env.files().list(ROOT) : List.of();
    } catch (FileException _) {
      // The indexers report the failure, and the store runs without indexes.
      return List.of();
    }
  }

  private static String directory(long shard, long id) {
    return ROOT + "/" + shard + "-" + Long.toHexString(id);
  }

  static IndexDeclaration parse(Declaration stored) {
    try {
      return IndexDeclaration.parseFrom(stored.message().toByteBuffer());
    } catch (InvalidProtocolBufferException _) {
      // The indexer reports that this index has no fields. The index can still be dropped.
      return IndexDeclaration.newBuilder().setName(stored.name()).build();
    }
  }

  synchronized IndexResources shared() {
    if (shared == null) {
      shared = new IndexResources(env, shards);
    }
    return shared;
  }

  private synchronized void follow(ShardMap map) {
    if (stopped || (followers.isEmpty() && map.declarations().isEmpty())) {
      return;
    }
    var unwanted = new HashSet<>(followers.keySet());
    for (var declared : map.declarations().all(Declaration.Kind.INDEX)) {
      for (var shard : map.shardsOf(declared.keyspace())) {
        var replica = shards.find(shard.id());
        if (replica != null && !isWitness(replica)) {
          unwanted.remove(directory(shard.id(), declared.id()));
          follow(declared, replica);
        }
      }
    }
    unwanted.forEach(directory -> end(directory, true));
    ending.values().removeIf(CompletableFuture::isDone);
    notifyAll();
  }

  private void follow(Declaration declared, HostedShard replica) {
    var directory = directory(replica.id(), declared.id());
    var running = followers.get(directory);
    if (running == null || !running.keys.replica().equals(replica)) {
      end(directory, false);
      var index = parse(declared);
      var follower =
          new IndexFollower(
              index,
              new IndexedKeys(
                  shards.loop(), declared.keyspace(), replica, IndexedKeys.spanOf(index)),
              shared(),
              directory);
      followers.put(directory, follower);
      follower.startAfter(ending.getOrDefault(directory, CompletableFuture.completedFuture(true)));
    }
  }

  private boolean isWitness(HostedShard replica) {
    var self = replica.stateMachine().member(shards.member());
    return self != null && self.witness();
  }

  private void end(String directory, boolean discard) {
    var follower = followers.remove(directory);
    if (follower != null) {
      ending.put(directory, follower.stop(discard));
    }
  }

  /// Deletes the indexes that were dropped or moved while this member was down.
  private synchronized void discardOthers(ShardMap map, List<String> stored) {
    var kept = new HashSet<>(followers.keySet());
    kept.addAll(ending.keySet());
    for (var declared : map.declarations().all(Declaration.Kind.INDEX)) {
      map.shardsOf(declared.keyspace()).stream()
          .filter(shard ->
              shard.id() == ShardMap.DEFAULT_SHARD || shard.placement().contains(shards.member()))
          .forEach(shard -> kept.add(directory(shard.id(), declared.id())));
    }
    var files = shared().files;
    for (var name : stored) {
      var directory = ROOT + "/" + name;
      if (!kept.contains(directory)) {
        // The next start repeats a failed deletion.
        ending.put(
            directory,
            CompletableFuture.runAsync(() -> files.discard(directory), shared().threads.merges())
                .handle((_, _) -> true));
      }
    }
  }

  /// Waits for the indexer of an index that may just have been declared. Returns null if none
  /// starts in time.
  synchronized @Nullable IndexFollower await(long shard, long id, Duration patience)
      throws InterruptedException {
    long end = System.nanoTime() + patience.toNanos();
    var directory = directory(shard, id);
    while (!followers.containsKey(directory) && !stopped && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
    return followers.get(directory);
  }

  /// Saves and closes all indexes. It waits for a bounded time, since unsaved changes only delay
  /// the next start.
  public void stop() {
    CompletableFuture<?>[] all;
    synchronized (this) {
      stopped = true;
      List.copyOf(followers.keySet()).forEach(directory -> end(directory, false));
      all = ending.values().toArray(CompletableFuture<?>[]::new);
    }
    CompletableFuture.allOf(all)
        .thenApply(_ -> true)
        .completeOnTimeout(false, STOP_SECONDS, TimeUnit.SECONDS)
        .join();
    var used = shared;
    if (used != null) {
      used.threads.release();
    }
  }

  @Override
  public void collect(MetricSamples out) {
    var used = shared;
    out.gauge("concordkv_indexes", "Indexes of the replicas on this member.", followers.size());
    out.gauge(
        "concordkv_indexes_not_ready",
        "Indexes that are being built, or have failed.",
        followers.values().stream().filter(each -> !each.views.isReady()).count());
    out.gauge(
        "concordkv_index_lag_revisions",
        "Revisions that the slowest index has yet to process.",
        followers.values().stream().mapToLong(IndexFollower::lag).max().orElse(0));
    out.counter(
        "concordkv_index_failures_total",
        "Indexes that were deleted after a failure, to be built again.",
        used == null ? 0 : used.failures.sum());
  }
}
