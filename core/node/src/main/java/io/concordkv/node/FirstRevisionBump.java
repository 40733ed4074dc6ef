package io.concordkv.node;

import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;

/// Raises the revision of a restored snapshot to the leader's time in microseconds, and so above
/// the revisions of earlier restores and failovers. The founders cannot do that in the restore:
/// they need equal states, but restore at different times.
///
/// 1. The restore stores the shard as a standby, which refuses writes and linearizable reads.
/// 2. Each leader that finds this state proposes the promotion. Only the first one has an effect.
/// 3. The promotion compacts the history, which cancels the watches that have started before it.
///
/// The proposal needs only a quorum. It skips the confirmation of its feature by all members,
/// because the release that has restored them knows it.
final class FirstRevisionBump implements ShardComponent {
  /// Lower than the stamp of each later job, so that a late proposal cannot disturb one.
  private static final long STAMP = 1;

  private final ShardContext shard;

  /// Whether a proposal of this member has no outcome yet.
  private boolean proposing;

  FirstRevisionBump(ShardContext shard) {
    this.shard = shard;
  }

  @Override
  public boolean isAwaited() {
    return shard.state().journal().awaitsFirstBump();
  }

  @Override
  public void sweep() {
    if (isAwaited() && !proposing && shard.writes().steps().leadership().here()) {
      proposing = true;
      long floor =
          ShardJournal.restoreFloor(
              ShardJournal.bumped(shard.state().store().revision(), 0),
              shard.env().clock().wall().toEpochMilli() * 1000);
      var promotion = new JournalCommand.SetRole(ShardRole.PRIMARY, STAMP, floor, true);
      shard.writes().submitAsLeader(promotion, () -> proposing = false, _ -> proposing = false);
    }
  }
}
