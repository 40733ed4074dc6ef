package io.concordkv.node;

import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.limits.MemoryShare;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.order.RevisionOrder;
import io.concordkv.node.requests.NodeLoop;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The shards with a replica on this member, as the services of its server see them.
///
/// Any thread may call the methods that do not name the loop, and reaches the others with [#loop].
public final class LocalShards {
  private final NodeLoop loop;
  private final HostedShards shards;
  private final MemberIdentity identity;

  LocalShards(NodeLoop loop, HostedShards shards, MemberIdentity identity) {
    this.loop = loop;
    this.shards = shards;
    this.identity = identity;
  }

  /// The loop that owns the state of the shards.
  public NodeLoop loop() {
    return loop;
  }

  /// The id of this member.
  public long member() {
    return identity.member();
  }

  /// The id of the cluster.
  public long cluster() {
    return identity.cluster();
  }

  /// The shard of the default keyspace, which each member has.
  public HostedShard defaultShard() {
    return shards.defaultShard();
  }

  /// Returns the shard with this id, or null if this member has no replica of it. On the loop.
  public @Nullable HostedShard find(long id) {
    return shards.get(id);
  }

  /// All these shards, in order of id. On the loop.
  public Collection<HostedShard> all() {
    return shards.all();
  }

  /// The shard map that this member has applied. It can be ahead of the last one that observers got
  /// from [#observeMap]. On the loop.
  public ShardMap map() {
    return defaultShard().stateMachine().shardMap();
  }

  /// Reports the shard map to `observer`, now and at each change. The observer runs on the loop,
  /// after the node has started and stopped its replicas.
  public void observeMap(Consumer<ShardMap> observer) {
    loop.post(() -> shards.observe(observer));
  }

  /// The memory of each keyspace on this member. On the loop.
  public List<MemoryShare> memoryShares() {
    return shards.limits().memoryShares(map());
  }

  /// The free space on the disk that the log and the compactions need. On the loop.
  public long diskReserveBytes() {
    return shards.limits().diskReserveBytes();
  }

  /// The revisions of the keyspaces that have a sequencer.
  public RevisionOrder order() {
    return shards.order();
  }
}
