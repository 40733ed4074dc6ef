package io.concordkv.node.placement;

import io.concordkv.base.ErrorCode;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/// Decides whether members may leave the cluster without a loss for the keyspaces.
@FunctionalInterface
public interface DepartureCheck {
  /// The check for the Raft group of a keyspace, whose members stay in the cluster.
  DepartureCheck NONE = (_, _) -> null;

  /// Returns the reason why the members may not leave yet, or null if they may. After a refusal,
  /// their replicas begin to move to other members.
  ///
  /// @param replaced whether other members take their places in the same change
  @Nullable ErrorCode refusal(Collection<Long> leaving, boolean replaced);
}
