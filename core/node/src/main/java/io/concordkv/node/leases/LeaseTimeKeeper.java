package io.concordkv.node.leases;

import io.concordkv.mvcc.lease.Lessor;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.replica.ReplicaProgress;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Stops the time of leases while the leader cannot renew them. Leases then keep their remaining
/// time.
///
/// A renewal needs a running process and a read index, but usually no log entry. So a slow log
/// alone stops nothing. While entries wait, this class requests read indexes itself, to see whether
/// a renewal would succeed.
final class LeaseTimeKeeper implements ShardComponent {
  /// A longer time between two sweeps means that the process was paused.
  private static final Duration SWEEP_LIMIT = Duration.ofSeconds(1);

  private final Lessor lessor;
  private final ReplicaProgress progress;

  /// Two stalls of this length still leave time to renew the shortest lease.
  private final Duration tolerated;

  private final ShardContext shard;
  private final BooleanSupplier renewalsNeedLog;

  /// Whether a linearizable read is checking that the shard makes progress.
  private boolean probing;

  /// Whether no probe has succeeded since the one that started at `unconfirmedNanos`.
  private boolean unconfirmed;

  /// The start of the first probe that has not succeeded.
  private long unconfirmedNanos;

  /// @param renewalsNeedLog whether a renewal waits for a log entry
  LeaseTimeKeeper(ShardContext shard, BooleanSupplier renewalsNeedLog) {
    this.shard = shard;
    this.renewalsNeedLog = renewalsNeedLog;
    lessor = shard.state().lessor();
    progress = shard.replica().progress();
    tolerated = shard.config().electionTimeout().dividedBy(2);
  }

  @Override
  public void sweep() {
    if (progress.entryWait().isZero() || !lessor.primary() || !shard.state().store().hasLeases()) {
      unconfirmed = probing;
    } else if (!probing) {
      probe();
    }
    lessor.runFor(blocksRenewals() ? Duration.ZERO : SWEEP_LIMIT);
  }

  private void probe() {
    unconfirmedNanos = unconfirmed ? unconfirmedNanos : shard.env().clock().nanos();
    unconfirmed = true;
    probing = true;
    shard
        .replica()
        .readIndex(index -> {
          probing = false;
          unconfirmed = index == 0;
        });
  }

  private boolean blocksRenewals() {
    return progress.entryWait().compareTo(tolerated) > 0
        && (renewalsNeedLog.getAsBoolean()
            || (unconfirmed
                && shard.env().clock().nanos() - unconfirmedNanos >= tolerated.toNanos()));
  }
}
