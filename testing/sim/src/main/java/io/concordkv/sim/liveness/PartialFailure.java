package io.concordkv.sim.liveness;

import io.concordkv.sim.cluster.SimNode;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// A failure that leaves a machine running: its process responds, but a part of it does not work.
public interface PartialFailure {
  /// A failure in progress.
  ///
  /// @param name describes it in a violation
  /// @param impaired the nodes that need not serve clients. No shard may stay with such a leader
  /// @param end repairs the failure
  record Active(String name, List<SimNode> impaired, Runnable end) {}

  /// Starts the failure in a calm cluster. Returns null if this cluster need not survive it.
  ///
  /// @param victim a running member; mostly the leader of the default shard
  @Nullable Active begin(SimNode victim, SplittableRandom chance);
}
