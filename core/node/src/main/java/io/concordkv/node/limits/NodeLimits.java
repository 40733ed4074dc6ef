package io.concordkv.node.limits;

import io.concordkv.base.ConcordException;
import io.concordkv.base.budget.MemoryCharge;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.env.Env;
import io.concordkv.mvcc.store.RecentPairs;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.limits.ShardAccount.KeyspaceSums;
import io.concordkv.node.maintenance.ReplicatedMaintenance;
import io.concordkv.node.maintenance.StorageQuota;
import io.concordkv.node.shard.HashingLimit;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.replica.Replica;
import io.concordkv.replica.ReplicaHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The limits that all shards of a node share. On the loop.
///
/// Each shard reports its sizes after each batch and each flush ([ShardAccount]). Memory that a
/// flush frees is kept within its limit by flushes and delays ([MemtableMemory]). Memory and disk
/// space that stay are kept within theirs by refusals ([GrowthLimit]).
///
/// Invariant: the result of a committed entry never depends on a limit.
public final class NodeLimits {
  /// The least time between two equal reports about a limit.
  private static final Duration REPORT_PAUSE = Duration.ofMinutes(1);

  /// The parts of a shard that the limits act on.
  public record Parts(
      ShardStateMachine state,
      Replica replica,
      ReplicatedMaintenance maintenance,
      StorageQuota quota) {}

  final Env env;
  final MemtableMemory memtables;
  final StateMemory state;
  final DiskReserve disk;
  final RecentPairs.Pool recentPairs;
  private final HashingLimit hashing = new HashingLimit();
  private final MemoryCharge caches;
  private final long blockBytes;
  private final TreeMap<Long, ShardAccount> shards = new TreeMap<>();
  private final TreeMap<Integer, KeyspaceSums> keyspaces = new TreeMap<>();
  private final TreeMap<String, Long> reportedNanos = new TreeMap<>();

  /// Gets the keyspace and the text of each refusal for the log.
  private BiConsumer<Integer, String> observer = (_, _) -> {};

  /// Blocks.
  ///
  /// @param config from [NodeSizes#fit]
  public NodeLimits(Env env, NodeConfig config, ReplicaHost host) {
    this.env = env;
    memtables = new MemtableMemory(env, shards.values());
    state = new StateMemory(env.memory());
    disk =
        new DiskReserve(
            env, config.wal().segmentBytes(), () -> memtables.bytes() + host.unappliedBytes());
    recentPairs = new RecentPairs.Pool(NodeSizes.recentPairBytes(env.memory()));
    caches = new MemoryCharge(env.memory(), MemoryUse.CACHES);
    blockBytes = config.lsm().cache().blockBytes();
  }

  /// The limit of concurrent hashes for a shard of `keyspace`. The default keyspace gets a limit of
  /// its own, so that tenants cannot delay its hashes.
  public HashingLimit hashing(int keyspace) {
    return keyspace == KeyspaceDescriptor.DEFAULT.id() ? new HashingLimit() : hashing;
  }

  /// Counts a shard of `keyspace` from now on, and returns its account. The shard needs the account
  /// before it applies an entry.
  public ShardAccount add(long shard, int keyspace, Parts parts) {
    var sums = keyspaces.computeIfAbsent(keyspace, _ -> new KeyspaceSums());
    sums.shards++;
    var account = new ShardAccount(this, keyspace, sums, parts);
    shards.put(shard, account);
    account.open();
    return account;
  }

  /// Releases everything that a shard holds, if it is counted.
  public void remove(long shard) {
    var account = shards.remove(shard);
    if (account != null) {
      account.close();
      if (--Objects.requireNonNull(keyspaces.get(account.keyspace)).shards == 0) {
        keyspaces.remove(account.keyspace);
      }
    }
  }

  /// The number of replicas that this node can hold, including the present ones.
  public long maxReplicas() {
    return state.maxReplicas();
  }

  /// The shares of the memory for data and for watches, of each keyspace that uses this node.
  public List<MemoryShare> memoryShares(ShardMap map) {
    var shares = new ArrayList<MemoryShare>();
    var all = map.keyspaces().isEmpty() ? List.of(KeyspaceDescriptor.DEFAULT) : map.keyspaces();
    for (var keyspace : all) {
      var name = keyspace.name();
      var sums = keyspaces.get(keyspace.id());
      if (sums != null) {
        shares.add(
            new MemoryShare(
                name, MemoryUse.STATE, sums.stateBytes, state.availableBytes(sums.stateBytes)));
      }
      var watches = env.memory().account(MemoryUse.WATCHES, name);
      if (sums != null || watches.heldBytes() > 0) {
        shares.add(
            new MemoryShare(name, MemoryUse.WATCHES, watches.heldBytes(), watches.freeBytes()));
      }
    }
    return shares;
  }

  /// Reports to `next` the id of a keyspace that has reached a limit, and a text about it.
  public void observe(BiConsumer<Integer, String> next) {
    observer = next;
  }

  /// Whether large keyspaces have little or no room on the disk.
  public boolean isDiskTight() {
    return disk.isTight();
  }

  /// The condition of the disk space for a keyspace, or null if it has room.
  public @Nullable MemberCondition diskCondition(int keyspace) {
    var sums = keyspaces.get(keyspace);
    return disk.condition(sums == null ? 0 : sums.diskBytes);
  }

  /// The condition of the disk space for the largest keyspace, which is refused first, or null if
  /// it has room.
  public @Nullable MemberCondition diskCondition() {
    return disk.condition(
        keyspaces.values().stream().mapToLong(each -> each.diskBytes).max().orElse(0));
  }

  /// The free space below which large keyspaces are refused.
  public long diskReserveBytes() {
    return disk.reserveBytes(Long.MAX_VALUE);
  }

  /// Does the periodic work.
  public void sweep() {
    caches.set(blockBytes + recentPairs.bytes());
    if (disk.sweep() && disk.isTight()) {
      shards.values().forEach(ShardAccount::reclaimSpace);
    }
    if (state.hasLargeBounds()) {
      shards.values().forEach(ShardAccount::reclaimBounds);
    }
  }

  /// Ends all shards, because the node stops.
  public void close() {
    while (!shards.isEmpty()) {
      remove(shards.firstKey());
    }
    caches.set(0);
  }

  void report(int keyspace, String effect, ConcordException why) {
    long now = env.clock().nanos();
    var kind = why.code() + effect;
    var last = reportedNanos.get(kind);
    if (last == null || now - last >= REPORT_PAUSE.toNanos()) {
      reportedNanos.put(kind, now);
      observer.accept(keyspace, effect + ": " + why.getMessage());
    }
  }
}
