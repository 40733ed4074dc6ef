package io.concordkv.node.transaction;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardNotes;
import io.concordkv.node.command.Command;
import io.concordkv.node.journal.JournalRecords;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The journal positions at which other shards have sent their messages to one leader. They become
/// the needs of its steps.
///
/// A later position than that of the deciding message is safe, too: it also precedes the step, so
/// needs never form a cycle. Outcomes of shards that are being dropped may come from third parties.
/// The needs are then unknown, and the reader of the journal makes a survey.
final class HeardPositions {
  private final LocalShard shard;
  private final Supplier<ShardMap> map;
  private final ShardNotes<Long> heard;

  /// The coordinators whose outcomes a third party has told.
  private final ShardNotes<Boolean> relayed;

  HeardPositions(LocalShard shard, Supplier<ShardMap> map) {
    this.shard = shard;
    this.map = map;
    heard = new ShardNotes<>(id -> map.get().wasDropped(id));
    relayed = new ShardNotes<>(id -> map.get().wasDropped(id));
  }

  /// @param position the position of the sender's journal, or 0 if it has no journal yet. Each of
  ///   its bases is then later
  void heard(long sender, long position) {
    if (position > 0) {
      heard.put(sender, Math.max(position, heard.getOrDefault(sender, 0L)));
    }
  }

  void relayed(TransactionId transaction) {
    relayed.put(transaction.shard(), true);
  }

  /// Proposes `step` with the positions of other shards that it needs. Returns the reason of a
  /// refusal, or null if it was proposed.
  ///
  /// @param revision that of a committed transaction in its `resolve` step, or 0
  @Nullable ErrorCode propose(
      Command.TransactionStep step, long revision, Principal by, Consumer<StepResult> result) {
    var steps = shard.steps();
    return steps.propose(
        step, revision, by, steps.journal().isRecording() ? needs(step) : null, result);
  }

  private @Nullable ShardPositions needs(Command.TransactionStep step) {
    var needs = new TreeMap<Long, Long>();
    for (long other : JournalRecords.neededShards(step, shard.state())) {
      if (relayed.getOrDefault(other, false) || map.get().wasDropped(other)) {
        return null;
      }
      needs.put(other, heard.getOrDefault(other, 0L));
    }
    return new ShardPositions(needs);
  }
}
