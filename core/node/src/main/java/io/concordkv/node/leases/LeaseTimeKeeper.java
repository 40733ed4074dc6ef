package io.concordkv.node.leases;

import io.concordkv.mvcc.lease.Lessor;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.replica.ReplicaProgress;
import java.time.Duration;

/// Stops the time of leases while the leader cannot renew them: its shard applies nothing although
/// entries wait, or its process is paused. Leases then keep their remaining time.
final class LeaseTimeKeeper implements ShardComponent {
  /// A longer time between two sweeps means that the process was paused.
  private static final Duration SWEEP_LIMIT = Duration.ofSeconds(1);

  private final Lessor lessor;
  private final ReplicaProgress progress;

  /// Two stalls of this length still leave time to renew the shortest lease.
  private final Duration tolerated;

  LeaseTimeKeeper(ShardContext shard) {
    lessor = shard.state().lessor();
    progress = shard.replica().progress();
    tolerated = shard.config().electionTimeout().dividedBy(2);
  }

  @Override
  public void sweep() {
    lessor.runFor(progress.entryWait().compareTo(tolerated) > 0 ? Duration.ZERO : SWEEP_LIMIT);
  }
}
