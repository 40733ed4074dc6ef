package io.concordkv.node.members;

import io.concordkv.node.command.Command;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.shard.ShardStateMachine;

/// Releases removed members, so that they can stop.
///
/// A configuration takes effect when it is applied. A member that does not know about a committed
/// removal uses the old configuration, and may need the votes of removed members to become leader.
/// Removed members must therefore run until no election can need them:
///
/// 1. The leader applies the removal and writes one more entry.
/// 2. The append of that entry carries the commit index, and one sync stores both. Each member that
///    has the entry knows about the removal.
/// 3. After the commit, the newest log in any majority of the remaining members has the entry. That
///    majority can elect a leader without the removed members.
public final class RemovedMemberRelease {
  private final ShardStateMachine shard;
  private final PendingWrites writes;

  /// Whether a release is in the log.
  private boolean underWay;

  public RemovedMemberRelease(ShardStateMachine shard, PendingWrites writes) {
    this.shard = shard;
    this.writes = writes;
  }

  public void sweep() {
    var needed = shard.neededMembers();
    if (underWay || needed.isEmpty()) {
      return;
    }
    underWay = true;
    // Only the leader succeeds; on other members this fails at once.
    writes.submitAsLeader(
        new Command.ReleaseMembers(needed), () -> underWay = false, _ -> underWay = false);
  }
}
