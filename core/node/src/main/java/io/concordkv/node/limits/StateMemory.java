package io.concordkv.node.limits;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.DynamicThreshold;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryCharge;
import io.concordkv.base.budget.MemoryUse;
import org.jspecify.annotations.Nullable;

/// Keeps the replicas of a node, with their live keys, leases, users and unfinished transactions,
/// within [MemoryUse#STATE]. Each keyspace stops at its [DynamicThreshold].
///
/// | part of the limit | for |
/// |---|---|
/// | 3/4 | at most for the replicas themselves |
/// | about 7/8 | the point at which a single keyspace stops |
/// | 15/16 | the point at which no replica is added |
/// | 1/32 | at most for the users and roles of a keyspace |
/// | 1/32 | the spare memory of the threshold |
final class StateMemory extends GrowthLimit {
  /// The memory of a replica without data, including the services of its keyspace.
  static final long REPLICA_BYTES = 72 << 10;

  private static final int USERS_SHARE = 32;
  private static final int SPARE_SHARE = 32;

  private final MemoryBudget budget;
  private final MemoryCharge charge;
  private final long limitBytes;
  private final DynamicThreshold threshold;

  /// The memory of the states of all replicas.
  private long dataBytes;

  /// The number of replicas, each of which has a fixed cost, too.
  private long replicas;

  /// The part of the data that the bounds of tables take.
  long boundBytes;

  StateMemory(MemoryBudget budget) {
    this.budget = budget;
    charge = new MemoryCharge(budget, MemoryUse.STATE);
    limitBytes = budget.limitBytes(MemoryUse.STATE);
    threshold = new DynamicThreshold(limitBytes / SPARE_SHARE, limitBytes);
  }

  /// Adds the differences of one shard.
  void add(long bytes, int addedReplicas) {
    dataBytes += bytes;
    replicas += addedReplicas;
    charge.set(usedBytes());
  }

  private long usedBytes() {
    return dataBytes + replicas * REPLICA_BYTES;
  }

  /// The number of replicas that fit beside the current data, including the current ones. They
  /// leave the margin of 1/16 free, and take at most 3/4 of the limit.
  long maxReplicas() {
    return Math.clamp(limitBytes / 16 * 15 - dataBytes, 0, limitBytes / 4 * 3) / REPLICA_BYTES;
  }

  private long limitBytes(long heldBytes) {
    return limitBytes - threshold.reserveBytes(heldBytes);
  }

  @Override
  long roomBytes(long heldBytes) {
    return threshold.roomBytes(Math.min(heldBytes, dataBytes), limitBytes - usedBytes());
  }

  /// The memory by which a keyspace may grow now: at most [#roomBytes], and 0 if other uses have
  /// left nothing of the whole budget. Such a shortage passes, so it raises no alarm. Small
  /// keyspaces may overdraw the budget by the margin.
  long availableBytes(long heldBytes) {
    long overdraftBytes = heldBytes < marginBytes() ? marginBytes() : 0;
    boolean crowdedOut =
        usedBytes() > budget.guaranteedBytes(MemoryUse.STATE)
            && budget.unusedBytes() + overdraftBytes <= 0;
    return crowdedOut ? 0 : Math.max(0, roomBytes(heldBytes));
  }

  /// Writes through other members must not use up the reserve of a large keyspace.
  @Override
  long toleratedBytes(long heldBytes) {
    return Math.max(marginBytes(), threshold.reserveBytes(heldBytes)) / 2;
  }

  /// The error for users and roles of `heldBytes` that would grow too much; null if they fit. Each
  /// change of a role copies all of it several times.
  @Nullable ConcordException usersRefusal(long heldBytes, long cost) {
    long most = limitBytes / USERS_SHARE;
    return heldBytes + cost <= most
        ? null
        : new ConcordException(
            ErrorCode.MEMORY_LIMIT,
            ("%s: the limit for the users and roles of a keyspace is %d bytes, of which %d are in"
                    + " use. Delete some, or give the member more memory with"
                    + " CONCORD_SERVER_JAVA_OPTS=-Xmx...")
                .formatted(ErrorCode.MEMORY_LIMIT.message(), most, heldBytes));
  }

  /// Whether a compaction of the history may free a notable part of the limit.
  boolean hasLargeBounds() {
    return boundBytes > marginBytes();
  }

  @Override
  long marginBytes() {
    return limitBytes / 16;
  }

  @Override
  ConcordException refusal(long heldBytes) {
    return new ConcordException(
        ErrorCode.MEMORY_LIMIT,
        ("%s: the limit for %s is %d bytes without the reserve for smaller keyspaces, of which"
                + " %d are in use, %d of them by this keyspace."
                + " Delete keys, leases or keyspaces,%s or give the member more memory with"
                + " CONCORD_SERVER_JAVA_OPTS=-Xmx...")
            .formatted(
                ErrorCode.MEMORY_LIMIT.message(),
                MemoryUse.STATE.label(),
                limitBytes(heldBytes),
                usedBytes(),
                heldBytes,
                hasLargeBounds() ? " compact the history of long keys," : ""));
  }
}
