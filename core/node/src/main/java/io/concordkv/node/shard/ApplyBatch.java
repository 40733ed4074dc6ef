package io.concordkv.node.shard;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.WriteKey;
import io.concordkv.node.table.MembershipEntry;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.storage.engine.lsm.compaction.ReclaimPlan;
import java.util.List;
import java.util.Map;

/// Consecutive log entries that become one write of the engine. [ApplyBatches] forms them, and each
/// kind has one [BatchHandler].
sealed interface ApplyBatch {
  End end();

  /// The end of a batch. The memtable is rotated only there.
  ///
  /// @param position that of the last entry, with the configuration after it
  /// @param reclaim the merges that come with a rotation
  record End(SnapshotMark position, Rotation rotation, ReclaimPlan reclaim) {
    long index() {
      return position.last().index();
    }
  }

  /// Whether the memtable is rotated after a batch.
  enum Rotation {
    NO,
    YES,
    /// The batch is a single entry, which the [FlushSchedule] counts by the bytes that it writes.
    BY_SIZE
  }

  /// Changes of keys and leases, and the entries that need no batch of their own.
  ///
  /// @param changes each has a [Command.Change]
  /// @param refused changes that have no effect
  /// @param maintenance the requests for flush points
  /// @param keyIndexes the log index of each change with an idempotency key
  /// @param revision the highest revision that the entries bring, or 0 if none raises the shard's
  record Changes(
      End end,
      List<CommandEnvelope> changes,
      List<Refusal> refused,
      List<MembershipEntry> membership,
      List<RequestId> maintenance,
      Map<WriteKey, Long> keyIndexes,
      long revision)
      implements ApplyBatch {
    /// The revisions that the changes have brought. It is empty unless the shard is ordered.
    List<Long> givenRevisions() {
      return revision == 0
          ? List.of()
          : changes.stream().map(CommandEnvelope::mainRevision).toList();
    }
  }

  record Refusal(RequestId request, ErrorCode reason) {}

  /// A step of a transaction across shards.
  record Step(End end, CommandEnvelope envelope, Command.TransactionStep command)
      implements ApplyBatch {}

  /// A command for the users, the alarms, the shard map or another table of [ShardTables].
  record Table(End end, CommandEnvelope envelope) implements ApplyBatch {}

  /// A step of the deletion of compacted versions.
  record Purge(End end, RequestId request, PurgeStep step) implements ApplyBatch {}

  /// A command of a backup, a restore or a standby.
  record Copy(End end, CommandEnvelope envelope, JournalCommand command) implements ApplyBatch {}

  /// A command of the replication from etcd.
  record Shadow(End end, CommandEnvelope envelope, ShadowCommand command) implements ApplyBatch {}
}
