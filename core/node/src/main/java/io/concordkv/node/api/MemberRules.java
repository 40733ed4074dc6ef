package io.concordkv.node.api;

import io.concordkv.base.Check;
import io.concordkv.node.placement.BalancingStrategy;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Limits of membership changes, and automatic promotion.
///
/// @param strict whether changes that would lose the quorum are refused: etcd's
///   `--strict-reconfig-check`
/// @param maxLearners maximum number of learners at a time
/// @param promotionMargin a learner that lacks fewer entries is promoted automatically. At 0, none
///   is
/// @param replaceAfter time of silence after which other nodes get the replicas of a node
/// @param balancing the load that the leader balances, or null if it moves no replica to balance
///   nodes
/// @param splitBytes the size above which this node splits the shards that it leads, or 0 if it
///   never splits by size
/// @param autoFinalize whether the cluster may finalize an upgrade by itself. One member without it
///   holds the upgrade
public record MemberRules(
    boolean strict,
    int maxLearners,
    long promotionMargin,
    Duration replaceAfter,
    @Nullable BalancingStrategy balancing,
    long splitBytes,
    boolean autoFinalize) {
  public static final Duration REPLACE_AFTER = Duration.ofMinutes(10);

  public static final MemberRules DEFAULT =
      new MemberRules(true, 1, 0, REPLACE_AFTER, BalancingStrategy.LOAD, 0, true);

  public MemberRules {
    Check.that(maxLearners >= 0, "no limit is negative");
    Check.that(promotionMargin >= 0, "no margin is negative");
  }
}
