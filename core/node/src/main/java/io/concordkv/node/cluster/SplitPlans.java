package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/// The changes of the shard map in a split. It reserves two halves on the nodes of their parent.
/// Then one update either replaces the parent by them, or deletes them.
public final class SplitPlans {
  /// Limit of the shards of a keyspace. Each costs memory on its members, even if it is idle.
  public static final int MAX_SHARDS = 1024;

  /// Limit of the running splits in a cluster. Each doubles the memory and files of its shard.
  private static final int MAX_SPLITS = 4;

  private SplitPlans() {}

  /// The reserved halves of a shard, the lower one first; none if it is not being split.
  public static List<ShardDescriptor> halves(ShardMap map, long parent) {
    return map.reserved().stream().filter(half -> half.parent() == parent).toList();
  }

  /// The shards that have the buckets of `shard` now: itself, or its descendants.
  public static List<ShardDescriptor> successors(ShardMap map, ShardDescriptor shard) {
    return map.shardsOf(shard.keyspace()).stream()
        .filter(each -> shard.hasBucket(each.firstBucket()))
        .toList();
  }

  /// The part of `total` for a shard: equal for the first shards, and halved by each split.
  public static long share(ShardMap map, ShardDescriptor shard, long total) {
    int count = map.shardsOf(shard.keyspace()).size();
    boolean even = count > 0 && Math.abs(shard.buckets() - HashBuckets.COUNT / count) <= 1;
    return even
        ? Math.ceilDiv(total, count)
        : (long) Math.ceil((double) total * shard.buckets() / HashBuckets.COUNT);
  }

  /// The first bucket of the upper half.
  public static int middle(ShardDescriptor shard) {
    return shard.firstBucket() + shard.buckets() / 2;
  }

  /// Reserves the halves, unless they are. Fails with the reason if the shard cannot be split.
  public static ShardMapUpdate begin(ShardMap map, long id) {
    var parent = find(map, id);
    if (!halves(map, id).isEmpty()) {
      return new ShardMapUpdate(map.version(), List.of());
    }
    var keyspace = Objects.requireNonNull(map.keyspace(parent.keyspace()));
    int running = map.reserved().size() / 2;
    require(
        keyspace.partitioning().hash(),
        "its keyspace is not sharded. Create one with --shards, and copy the keys");
    require(map.sequencerOf(keyspace.id()) == null, "its keyspace has a sequencer");
    require(!keyspace.closing(), "its keyspace is being dropped");
    require(!keyspace.isHidden(), "its keyspace is still being restored or copied");
    require(parent.buckets() > 1, "it has only one bucket. Use more different tags or paths");
    require(running < MAX_SPLITS, MAX_SPLITS + " splits are running. Try again when one has ended");
    require(
        map.shardsOf(keyspace.id()).size() + running < MAX_SHARDS,
        "a keyspace has at most 1,024 shards");
    require(
        map.declarations().hasRoomFor(keyspace.id(), 0, 1),
        "a cluster may have 1,024 indexes, and each counts once for each shard. Drop one");
    return new ShardMapUpdate(map.version(), halfRows(parent, map.nextShard(), true));
  }

  /// Replaces a shard by its halves. This is the commit point of the split.
  ///
  /// @param lower the id of the lower half. It identifies the split
  public static ShardMapUpdate commit(ShardMap map, long id, long lower) {
    var parent = find(map, id);
    var half = map.shard(lower);
    require(
        half != null && half.placement().equals(parent.placement()) && !map.isClosing(id),
        "its keyspace or its members have changed");
    var rows = new ArrayList<>(halfRows(parent, lower, false));
    rows.add(deletion(parent));
    return new ShardMapUpdate(map.version(), rows);
  }

  /// Deletes the reserved halves of a shard, if it has any. Fails if the split is complete.
  public static ShardMapUpdate cancel(ShardMap map, long id) {
    return new ShardMapUpdate(
        map.version(), halves(map, find(map, id).id()).stream().map(SplitPlans::deletion).toList());
  }

  private static Row deletion(ShardDescriptor shard) {
    return new Row(ShardMapFormat.shardKey(shard.id()), Bytes.EMPTY);
  }

  private static List<Row> halfRows(ShardDescriptor parent, long lower, boolean reserved) {
    var bounds = List.of(parent.from(), HashBuckets.place(middle(parent)), parent.to());
    var nodes = parent.placement();
    return IntStream.range(0, 2)
        .mapToObj(i ->
            new ShardDescriptor(
                lower + i,
                parent.keyspace(),
                bounds.get(i),
                bounds.get(i + 1),
                parent.epoch() + 1,
                lower + i,
                parent.id(),
                parent.firstCopies(),
                parent.startTerm(),
                nodes,
                nodes,
                ShardDescriptor.Purpose.reservedIf(reserved)))
        .map(ShardMapFormat::row)
        .toList();
  }

  private static ShardDescriptor find(ShardMap map, long id) {
    var shard = map.shard(id);
    if (shard == null || shard.reserved()) {
      throw new ConcordException(ErrorCode.SHARD_NOT_FOUND);
    }
    return shard;
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new ConcordException(
          ErrorCode.CANNOT_SPLIT, ErrorCode.CANNOT_SPLIT.message() + ": " + otherwise);
    }
  }
}
