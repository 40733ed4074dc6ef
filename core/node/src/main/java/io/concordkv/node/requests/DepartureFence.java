package io.concordkv.node.requests;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.raft.LogPosition;
import io.concordkv.replica.Replica;
import org.jspecify.annotations.Nullable;

/// Keeps changes of the shard map apart from departures of members, on the leader.
///
/// Both are checked against the applied state. So neither may be proposed while the log has an
/// entry of the other kind that is not applied. Otherwise a shard could be placed on a member
/// between the check of its departure and its removal.
public final class DepartureFence {
  private final ShardStateMachine shard;
  private final Replica replica;

  /// The position of the last proposed change of the shard map, or null.
  private @Nullable LogPosition lastMapChange;

  /// The position of the last proposed departure, or null.
  private @Nullable LogPosition lastDeparture;

  public DepartureFence(ShardStateMachine shard, Replica replica) {
    this.shard = shard;
    this.replica = replica;
  }

  /// Whether a departure may be proposed now.
  public boolean admitsDeparture() {
    return isApplied(lastMapChange);
  }

  public void departureProposed(LogPosition position) {
    lastDeparture = position;
  }

  /// The reason why `update` may not be proposed now, or null if it may.
  @Nullable ErrorCode refusal(ShardMapUpdate update) {
    if (!isApplied(lastDeparture)) {
      return ErrorCode.MEMBERS_CHANGING;
    }
    // The sender computes the update again, from the present members.
    return shard.shardMap().newlyPlaced(update).stream().allMatch(this::isVoter)
        ? null
        : ErrorCode.SHARD_MAP_CHANGED;
  }

  void mapChangeProposed(LogPosition position) {
    lastMapChange = position;
  }

  private boolean isVoter(long node) {
    var member = shard.member(node);
    return member != null && member.type() == MemberType.VOTER && !shard.departs(node);
  }

  /// Whether all entries of earlier terms are applied, and the proposal at `position`.
  private boolean isApplied(@Nullable LogPosition position) {
    long term = replica.status().hardState().term();
    var applied = shard.applied().last();
    return applied.term() == term
        && (position == null || position.term() < term || position.index() <= applied.index());
  }
}
