package io.concordkv.node.limits;

import io.concordkv.base.ConcordException;
import io.concordkv.node.maintenance.MemberLimits;
import io.concordkv.node.maintenance.ReplicatedMaintenance;
import io.concordkv.node.maintenance.StorageQuota;
import io.concordkv.node.shard.ApplyPace;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.raft.Entry;
import io.concordkv.storage.engine.lsm.LsmFootprint;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Reports the memory and the files of one shard to the [NodeLimits], and carries out their
/// decisions. On the loop.
public final class ShardAccount implements ApplyPace.Account, MemberLimits {
  /// The sums of the shards of one keyspace on this node.
  static final class KeyspaceSums {
    /// The number of the keyspace's shards here.
    int shards;

    /// The memory of their states.
    long stateBytes;

    /// The size of their files and memtables.
    long diskBytes;
  }

  /// Bounds below this part of the margin of the memory are not worth a compaction.
  private static final int BOUNDS_SHARE = 64;

  final int keyspace;
  private final NodeLimits node;
  private final KeyspaceSums sums;
  private final ShardStateMachine shard;
  private final ReplicatedMaintenance maintenance;

  private final StorageQuota quota;
  private final LsmFootprint engine;

  /// The end of the log at the start. Earlier entries had room when they were written.
  private final long replayedIndex;

  /// The reported size of the memtable that takes writes.
  private long activeBytes;

  /// The reported size of the memtables that wait for their flush.
  private long frozenBytes;

  /// The reported memory of the shard's state.
  private long stateBytes;

  /// The memory of the first and last keys of the tables.
  private long boundBytes;

  /// The part of `stateBytes` that is such keys.
  private long countedBoundBytes;

  /// The reported size of the files.
  private long fileBytes;

  /// The part of it that compactions may write again.
  private long rewritableBytes;

  private boolean closed;

  ShardAccount(NodeLimits node, int keyspace, KeyspaceSums sums, NodeLimits.Parts parts) {
    this.node = node;
    this.keyspace = keyspace;
    this.sums = sums;
    shard = parts.state();
    maintenance = parts.maintenance();
    quota = parts.quota();
    replayedIndex = parts.replica().status().last().index();
    engine = new LsmFootprint(shard.engine());
  }

  void open() {
    node.state.add(0, 1);
    shard.store().shareCache(node.recentPairs);
    engine.observeFlushes(() -> node.env.loop().post(this::flushed));
    flushed();
    setState(residentBytes());
  }

  void close() {
    closed = true;
    shard.store().shareCache(null);
    node.memtables.forget(this);
    setMemtables(0, 0);
    setBounds(0);
    setState(0);
    setFiles(0, 0);
    node.state.add(0, -1);
  }

  long activeBytes() {
    return activeBytes;
  }

  long memtableBytes() {
    return activeBytes + frozenBytes;
  }

  boolean leads() {
    return shard.lessor().primary();
  }

  void requestFlushPoint() {
    shard.flush();
    node.env.loop().post(maintenance::requestFlushPoint);
  }

  void flushAlone() {
    if (!shard.isInstalling()) {
      shard.flushAlone();
      setMemtables(engine.activeBytes(), engine.frozenBytes());
    }
  }

  void reclaimSpace() {
    maintenance.reclaimSpace();
  }

  /// Frees the memory that long keys hold as bounds of tables, once a compaction has deleted them.
  void reclaimBounds() {
    if (boundBytes > node.state.marginBytes() / BOUNDS_SHARE) {
      reclaimSpace();
    }
  }

  @Override
  public boolean holds(List<Entry> next, Runnable proceed) {
    return !closed && node.memtables.holds(this, next, proceed);
  }

  @Override
  public long roomBytes() {
    return node.memtables.roomBytes();
  }

  @Override
  public void changed(long addedBytes) {
    if (closed) {
      return;
    }
    // Bounds grow in leaps, and also by a purge. Only writes that go on without room need an alarm.
    boolean overruns = addedBytes > 0 && node.state.roomBytes(sums.stateBytes) < 0;
    long before = stateBytes + (overruns ? 0 : boundBytes - countedBoundBytes);
    setState(residentBytes());
    setMemtables(engine.activeBytes(), engine.frozenBytes());
    node.memtables.relieve();
    node.disk.written(addedBytes);
    if (shard.applied().last().index() > replayedIndex) {
      check(node.state, sums.stateBytes, stateBytes - before);
      check(node.disk, sums.diskBytes, addedBytes);
    }
  }

  private void check(GrowthLimit limit, long heldBytes, long grownBytes) {
    if (limit.isExceeded(heldBytes, grownBytes)) {
      node.report(keyspace, "gets the alarm NOSPACE", limit.refusal(heldBytes));
      node.env.loop().post(quota::raiseAlarm);
    }
  }

  @Override
  public @Nullable ConcordException refusal(long cost, LongSupplier memoryBytes) {
    if (cost > node.disk.roomBytes(sums.diskBytes)) {
      return refusal(node.disk, sums.diskBytes);
    }
    long room = node.state.availableBytes(sums.stateBytes);
    // The exact growth needs a search for each key.
    return room < MAX_MEMORY_PER_BYTE * cost && memoryBytes.getAsLong() > room
        ? refusal(node.state, sums.stateBytes)
        : null;
  }

  @Override
  public @Nullable ConcordException usersRefusal(long cost) {
    var refusal = node.state.usersRefusal(shard.auth().bytes(), cost);
    return refusal == null ? refusal(cost, () -> cost) : refusal;
  }

  @Override
  public long memoryRoomBytes() {
    return node.state.availableBytes(sums.stateBytes);
  }

  private ConcordException refusal(GrowthLimit limit, long heldBytes) {
    var refusal = limit.refusal(heldBytes);
    node.report(keyspace, "cannot grow", refusal);
    return refusal;
  }

  private long residentBytes() {
    return shard.store().residentBytes()
        + boundBytes
        + shard.auth().memoryBytes()
        + shard.journal().loadingBytes()
        + shard.transactions().memoryBytes();
  }

  /// A compaction writes a value file again only if half of it is dead.
  private void flushed() {
    if (!closed) {
      setMemtables(engine.activeBytes(), engine.frozenBytes());
      setBounds(engine.boundBytes());
      long tables = engine.tableBytes();
      long values = engine.valueFileBytes();
      setFiles(tables + values, tables + values / 2);
    }
  }

  private void setMemtables(long active, long frozen) {
    sums.diskBytes += active + frozen - memtableBytes();
    node.disk.flushed(Math.max(0, frozenBytes - frozen));
    node.memtables.add(active - activeBytes, frozen - frozenBytes);
    activeBytes = active;
    frozenBytes = frozen;
  }

  /// Growth counts with the next batch, where it may raise an alarm. Freed memory counts at once,
  /// since no batch follows while all writes are refused.
  private void setBounds(long bytes) {
    node.state.boundBytes += bytes - boundBytes;
    boolean shrunk = bytes < boundBytes;
    boundBytes = bytes;
    if (shrunk && !closed && !shard.store().reloading()) {
      setState(residentBytes());
    }
  }

  private void setState(long bytes) {
    sums.stateBytes += bytes - stateBytes;
    node.state.add(bytes - stateBytes, 0);
    stateBytes = bytes;
    countedBoundBytes = boundBytes;
  }

  private void setFiles(long all, long rewritable) {
    sums.diskBytes += all - fileBytes;
    node.disk.add(rewritable - rewritableBytes);
    fileBytes = all;
    rewritableBytes = rewritable;
  }
}
