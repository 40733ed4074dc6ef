package io.concordkv.node.limits;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Clock;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/// Knows how many replicas each member can hold, and refuses placements beyond that. On the loop.
///
/// Heaps and data differ, so each member tells its number to the others. A member that has told
/// nothing counts as equal to this one.
public final class ReplicaCapacity implements NodeComponent {

  private static final Duration PERIOD = Duration.ofSeconds(30);

  /// A member with room for this many replicas has no limit that others need to know.
  private static final long UNLIMITED = 1 << 30;

  /// A change of the own number by this part is told at once.
  private static final int CHANGE_SHARE = 16;

  private final Clock clock;
  private final long self;
  private final LongSupplier own;
  private final ShardStateMachine cluster;
  private final Transport transport;
  private final TreeMap<Long, Long> others = new TreeMap<>();
  private final TreeMap<Long, Told> told = new TreeMap<>();

  private record Told(long replicas, long nanos) {}

  /// @param own the number of replicas that this node can hold
  /// @param cluster the state of the default shard
  public ReplicaCapacity(
      Clock clock, long self, LongSupplier own, ShardStateMachine cluster, Transport transport) {
    this.clock = clock;
    this.self = self;
    this.own = own;
    this.cluster = cluster;
    this.transport = transport;
  }

  /// Tells the members that have no current number of this node.
  @Override
  public void sweep() {
    others.keySet().removeIf(cluster::wasRemoved);
    told.keySet().removeIf(cluster::wasRemoved);
    long replicas = own.getAsLong();
    if (replicas >= UNLIMITED) {
      return;
    }
    for (var member : cluster.members()) {
      var last = told.get(member.id());
      if (member.id() == self || !transport.connected(member.id())) {
        told.remove(member.id());
      } else if (last == null
          || clock.nanos() - last.nanos >= PERIOD.toNanos()
          || Math.abs(replicas - last.replicas) > last.replicas / CHANGE_SHARE) {
        tell(member.id(), !others.containsKey(member.id()));
      }
    }
  }

  private void tell(long member, boolean asks) {
    long replicas = own.getAsLong();
    told.put(member, new Told(replicas, clock.nanos()));
    var payload = new ByteWriter(11).varint(replicas).flag(asks).finish();
    transport.send(member, FrameKind.CAPACITY.frame(ShardMap.DEFAULT_SHARD, payload));
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.CAPACITY);
  }

  @Override
  public void receive(long from, Frame frame) {
    var in = new ByteReader(frame.payload());
    others.put(from, in.varint());
    if (in.flag()) {
      tell(from, false);
    }
  }

  /// Whether `node` can hold more replicas than it has in `map`.
  public boolean hasRoom(ShardMap map, long node) {
    long most = maxReplicas(node);
    return map.shards().size() < most || replicas(map, node) < most;
  }

  /// Returns `update`, or fails with a [ConcordException] if it gives a member too many replicas.
  public ShardMapUpdate checked(ShardMap map, ShardMapUpdate update) {
    var growing = new TreeSet<>(map.newlyPlaced(update));
    if (!growing.isEmpty()) {
      growing.addAll(map.sites().witnesses());
    }
    for (long node : growing) {
      long most = maxReplicas(node);
      if (map.shards().size() + update.rows().size() > most && map.refusal(update) == null) {
        long wanted = replicas(map.with(update), node);
        if (wanted > most
            && (wanted > replicas(map, node) || !map.sites().witnesses().contains(node))) {
          throw refusal(node, wanted, most);
        }
      }
    }
    return update;
  }

  /// The limit of the replicas on `node`; that of this node if it is unknown.
  public long maxReplicas(long node) {
    var known = others.get(node);
    return known == null ? own.getAsLong() : known;
  }

  private static long replicas(ShardMap map, long node) {
    return Stream.concat(map.shards().stream(), map.reserved().stream())
        .filter(shard -> map.sites().voters(shard.placement()).contains(node))
        .count();
  }

  private ConcordException refusal(long node, long wanted, long most) {
    Member member = cluster.member(node);
    return new ConcordException(
        ErrorCode.MEMORY_LIMIT,
        ("%s: member %s would have %d replicas, but its limit for %s has room for %d. Use fewer"
                + " shards or replicas, drop a keyspace, or give the member more memory with"
                + " CONCORD_SERVER_JAVA_OPTS=-Xmx...")
            .formatted(
                ErrorCode.MEMORY_LIMIT.message(),
                member == null || member.name().isEmpty() ? Long.toHexString(node) : member.name(),
                wanted,
                MemoryUse.STATE.label(),
                most));
  }
}
