package io.concordkv.node;

import io.concordkv.base.ConcordException;
import io.concordkv.base.wiring.LateBound;
import io.concordkv.node.control.ClusterControl;
import io.concordkv.node.health.ClockWatch;
import io.concordkv.node.transaction.TransactionDriver;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The parts of a node that its shards use, but that are built from the default shard.
/// [NodeAssembly] sets all of them before the loop runs its next task.
final class LateParts {
  final LateBound<TransactionDriver> transactions = new LateBound<>("the driver of transactions");
  final LateBound<ClusterControl> control = new LateBound<>("the control of the cluster");
  final LateBound<ClockWatch> clocks = new LateBound<>("the watch of the wall clock");

  /// Returns the error for requests while this cluster is not the primary, and otherwise null.
  final LateBound<Supplier<@Nullable ConcordException>> clusterRefusal =
      new LateBound<>("the guard of the cluster's role");
}
