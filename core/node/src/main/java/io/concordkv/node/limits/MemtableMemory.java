package io.concordkv.node.limits;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryCharge;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.env.Env;
import io.concordkv.raft.Entry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/// Keeps the memtables of all shards within [MemoryUse#MEMTABLES].
///
/// | memtables | reach | action |
/// |---|---|---|
/// | active | 3/4 of the guarantee | the largest get a flush point, if this node leads them |
/// | active | the guarantee | the largest get a flush point, whoever leads them |
/// | active and frozen | what the budget allows | entries wait until a flush ends |
/// | active | the limit | the largest are flushed here alone |
///
/// Leaders ask first, so members with equal heaps do not each add a flush point. Only the last step
/// makes the files of replicas differ. It needs no leader, and no entry behind the waiting ones.
final class MemtableMemory {
  /// The number of searches for the largest memtables while the guarantee fills once.
  private static final int SEARCHES = 16;

  private final Env env;
  private final MemoryBudget budget;
  private final MemoryCharge charge;
  private final long guaranteedBytes;
  private final long limitBytes;
  private final Collection<ShardAccount> shards;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();

  /// The size of the memtables that take writes.
  private long activeBytes;

  /// The size of the memtables that wait for their flush.
  private long frozenBytes;

  /// The value of `activeBytes` at which the next search for memtables to flush starts.
  private long nextSearchBytes;

  /// Whether the task that resumes the waiting shards is posted.
  private boolean resumePosted;

  private record Waiting(ShardAccount shard, Runnable proceed) {}

  MemtableMemory(Env env, Collection<ShardAccount> shards) {
    this.env = env;
    this.shards = shards;
    budget = env.memory();
    charge = new MemoryCharge(budget, MemoryUse.MEMTABLES);
    guaranteedBytes = budget.guaranteedBytes(MemoryUse.MEMTABLES);
    limitBytes = budget.limitBytes(MemoryUse.MEMTABLES);
  }

  long bytes() {
    return activeBytes + frozenBytes;
  }

  /// Adds the differences of one shard.
  void add(long active, long frozen) {
    activeBytes += active;
    frozenBytes += frozen;
    charge.set(bytes());
    nextSearchBytes = Math.min(nextSearchBytes, activeBytes + guaranteedBytes / SEARCHES);
    if (!waiting.isEmpty() && !resumePosted && !isFull()) {
      resumePosted = true;
      env.loop().post(this::resume);
    }
  }

  /// Requests the flushes that are due. Call it between two batches.
  void relieve() {
    if (activeBytes >= limitBytes) {
      env.reached("memory/flushed-alone");
      forLargest(limitBytes / 8 * 7, ShardAccount::flushAlone);
    } else if (activeBytes >= Math.max(nextSearchBytes, guaranteedBytes / 4 * 3)) {
      nextSearchBytes = activeBytes + guaranteedBytes / SEARCHES;
      boolean urgent = activeBytes >= guaranteedBytes;
      forLargest(
          guaranteedBytes / 2,
          shard -> {
            if (urgent || shard.leads()) {
              shard.requestFlushPoint();
            }
          });
    }
  }

  /// Visits the largest active memtables, until the others have at most `keptBytes`.
  private void forLargest(long keptBytes, Consumer<ShardAccount> action) {
    var sorted = new ArrayList<>(shards);
    sorted.sort(Comparator.comparingLong(ShardAccount::activeBytes).reversed());
    long left = activeBytes;
    for (int i = 0; i < sorted.size() && left > keptBytes; i++) {
      left -= sorted.get(i).activeBytes();
      action.accept(sorted.get(i));
    }
  }

  /// Whether `next` has to wait for a flush. If so, `proceed` runs after one. A shard that stays
  /// far below an equal part never waits for the others.
  boolean holds(ShardAccount shard, List<Entry> next, Runnable proceed) {
    if (!isFull()) {
      return false;
    }
    long bytes = shard.memtableBytes() + next.stream().mapToLong(Entry::bytes).sum();
    if (bytes <= guaranteedBytes / 2 / shards.size()) {
      return false;
    }
    env.reached("memory/apply-waits");
    waiting.add(new Waiting(shard, proceed));
    return true;
  }

  long roomBytes() {
    return Math.max(0, budget.allowedBytes(MemoryUse.MEMTABLES) - bytes());
  }

  private boolean isFull() {
    return frozenBytes > 0
        && bytes() >= guaranteedBytes
        && bytes() >= budget.allowedBytes(MemoryUse.MEMTABLES);
  }

  private void resume() {
    resumePosted = false;
    while (!waiting.isEmpty() && !isFull()) {
      waiting.remove().proceed.run();
    }
  }

  /// Drops the waiting entries of a shard that ends.
  void forget(ShardAccount shard) {
    waiting.removeIf(each -> each.shard == shard);
  }
}
