package io.concordkv.node.maintenance;

import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.requests.CompactionWaiters;
import io.concordkv.node.requests.KeyspaceReads;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.replica.SharedLog;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Builds the parts of a shard that compact, limit, compare and save its data.
public final class ShardMaintenance {
  private final ReplicatedMaintenance files;
  private final SpaceReclaimer space;
  private final StorageQuota quota;
  private final CompactionWaiters compactionWaiters;
  private final ClusterAlarms alarms;
  private final NodeDiagnostics diagnostics;
  private final NodeSnapshots snapshots;
  private final EtcdSnapshots etcdSnapshots;
  private final MemberComparison comparison;

  /// @param directory the directory of the shard in the data directory
  /// @param scans reads that report damage
  /// @param declarations returns the indexes, validators and series of the keyspace
  /// @param memberLimits returns the member's memory and disk limits for this shard
  /// @param storesAges whether the cluster is finalized at a level with the ages of revisions
  public ShardMaintenance(
      ShardContext shard,
      String directory,
      StateScans scans,
      SharedLog log,
      KeyspaceReads keys,
      Supplier<List<Declaration>> declarations,
      Supplier<? extends MemberLimits> memberLimits,
      BooleanSupplier storesAges) {
    var env = shard.env();
    var limits = shard.config().background();
    var state = shard.state();
    var replica = shard.replica();
    var writes = shard.writes();
    space = new SpaceReclaimer(shard, log);
    files =
        new ReplicatedMaintenance(env, limits, state, writes, shard.witness(), space, storesAges);
    quota = new StorageQuota(scans, shard.self(), limits.quotaBytes(), state, writes, memberLimits);
    compactionWaiters = new CompactionWaiters(shard.config(), env.clock(), state);
    alarms =
        new ClusterAlarms(shard.dispatcher(), state, shard.admission(), writes, shard.headers());
    diagnostics = new NodeDiagnostics(scans, state, replica, quota, shard.headers());
    var admission = new SnapshotAdmission(state, shard.reads(), keys);
    snapshots = new NodeSnapshots(env, directory, state, replica, shard.witness(), admission);
    etcdSnapshots =
        new EtcdSnapshots(scans, state, replica, shard.witness(), admission, declarations);
    comparison =
        new MemberComparison(
            scans,
            limits.comparison(),
            shard.group(),
            shard.self(),
            state,
            writes,
            shard.transport());
  }

  public List<ShardComponent> components() {
    return List.of(files, space, quota, comparison, compactionWaiters, snapshots, etcdSnapshots);
  }

  public ReplicatedMaintenance files() {
    return files;
  }

  public SpaceReclaimer space() {
    return space;
  }

  public StorageQuota quota() {
    return quota;
  }

  public CompactionWaiters compactionWaiters() {
    return compactionWaiters;
  }

  public ClusterAlarms alarms() {
    return alarms;
  }

  public NodeDiagnostics diagnostics() {
    return diagnostics;
  }

  public NodeSnapshots snapshots() {
    return snapshots;
  }

  public EtcdSnapshots etcdSnapshots() {
    return etcdSnapshots;
  }
}
