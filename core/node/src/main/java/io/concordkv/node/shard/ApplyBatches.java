package io.concordkv.node.shard;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.store.BatchPreparation;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.WriteId;
import io.concordkv.node.command.WriteKey;
import io.concordkv.node.shard.ApplyBatch.End;
import io.concordkv.node.shard.ApplyBatch.Rotation;
import io.concordkv.node.table.MembershipEntry;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.Entry;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.storage.engine.lsm.compaction.ReclaimPlan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Divides committed entries into [ApplyBatch]es.
///
/// A change of many keys has a batch of its own, because its size is known only after it is
/// applied. So has each command that depends on earlier writes or decides about later ones.
final class ApplyBatches {
  /// Limits the first capacity of a list, since a batch may end after one of many entries.
  private static final int MAX_EXPECTED_CHANGES = 64;

  private final FlushSchedule flushSchedule;
  private final OperationRules rules;

  ApplyBatches(FlushSchedule flushSchedule, OperationRules rules) {
    this.flushSchedule = flushSchedule;
    this.rules = rules;
  }

  /// Returns the first batch of `entries`, which are not empty and follow `before`.
  ///
  /// @param revision that of the shard at `before`
  ApplyBatch first(List<Entry> entries, SnapshotMark before, long revision) {
    var entry = entries.getFirst();
    var envelope = decode(entry);
    if (envelope == null) {
      return changes(entries, null, before, revision);
    }
    var position = new SnapshotMark(entry.position(), before.configuration());
    var alone = new End(position, Rotation.BY_SIZE, ReclaimPlan.NONE);
    return switch (envelope.command()) {
      case Command.TransactionStep step -> new ApplyBatch.Step(alone, envelope, step);
      case Command.Purge(var step) -> new ApplyBatch.Purge(alone, envelope.request(), step);
      case JournalCommand command -> new ApplyBatch.Copy(alone, envelope, command);
      case ShadowCommand command -> new ApplyBatch.Shadow(alone, envelope, command);
      case Command.TableChange _ -> new ApplyBatch.Table(alone, envelope);
      case Command.Auth _ ->
          new ApplyBatch.Table(new End(position, count(entry), ReclaimPlan.NONE), envelope);
      case Command.Change _, Command.Membership _, Command.SetFlushPoint _, Command.Reclaim _ ->
          changes(entries, envelope, before, revision);
    };
  }

  /// @param first the decoded command of the first entry
  private ApplyBatch changes(
      List<Entry> entries, @Nullable CommandEnvelope first, SnapshotMark before, long revision) {
    var changes = new ArrayList<CommandEnvelope>(Math.min(entries.size(), MAX_EXPECTED_CHANGES));
    var refused = new ArrayList<ApplyBatch.Refusal>();
    var membership = new ArrayList<MembershipEntry>();
    var maintenance = new ArrayList<RequestId>();
    var keys = new BatchKeys();
    var position = before;
    long raised = 0;
    var rotation = Rotation.NO;
    var reclaim = ReclaimPlan.NONE;
    for (int place = 0; place < entries.size() && rotation == Rotation.NO; place++) {
      var entry = entries.get(place);
      var envelope = place == 0 ? first : decode(entry);
      if (place > 0 && envelope != null && beginsBatch(envelope.command())) {
        break;
      } else if (envelope != null && !keys.add(envelope.key(), entry.index())) {
        break;
      }
      position = new SnapshotMark(entry.position(), before.configuration());
      if (envelope == null) {
        rotation = count(entry);
      } else if (envelope.command() instanceof Command.Change(var mutation)) {
        var why = rules.enabled() ? rules.refusal(envelope.by(), mutation) : null;
        long given = envelope.mainRevision();
        if (given > Math.max(revision, raised)) {
          raised = given;
        } else if (given > 0) {
          // Reads at this revision may have been served. The sender tries again.
          why = ErrorCode.NOT_LEADER;
        }
        if (why == null) {
          changes.add(envelope);
        } else {
          refused.add(new ApplyBatch.Refusal(envelope.request(), why));
        }
        rotation = mayChangeMany(mutation) ? Rotation.BY_SIZE : count(entry);
      } else if (envelope.command() instanceof Command.Membership) {
        membership.add(new MembershipEntry(entry.index(), envelope, null));
        rotation = count(entry);
      } else {
        maintenance.add(envelope.request());
        reclaim = envelope.command() instanceof Command.Reclaim(var merges) ? merges : reclaim;
        var _ = count(entry);
        rotation = Rotation.YES;
      }
      if (entry.kind() == Entry.Kind.CONFIGURATION) {
        membership.add(
            MembershipEntry.of(entry.index(), ConfigurationEntry.decode(entry.payload())));
        position = new SnapshotMark(entry.position(), entry.after(before.configuration()));
        // An unsafe recovery changes the journal positions of later changes.
        break;
      }
    }
    return new ApplyBatch.Changes(
        new End(position, rotation, reclaim),
        Collections.unmodifiableList(changes),
        List.copyOf(refused),
        List.copyOf(membership),
        List.copyOf(maintenance),
        keys.indexes,
        raised);
  }

  /// The idempotency keys of a batch. Each is looked up in the state before the batch.
  private static final class BatchKeys {
    final Map<WriteKey, Long> indexes = new HashMap<>(0);
    private final Map<WriteId, Long> sequences = new HashMap<>(0);

    /// Returns false if the result of an earlier entry may decide about this one.
    boolean add(@Nullable WriteKey key, long index) {
      if (key == null) {
        return true;
      }
      var earlier = sequences.put(key.id(), key.sequence());
      if (earlier != null && earlier >= key.sequence()) {
        return false;
      }
      indexes.put(key, index);
      return true;
    }
  }

  private Rotation count(Entry entry) {
    return flushSchedule.add(entry) ? Rotation.YES : Rotation.NO;
  }

  /// Whether `command` is alone in its batch, or its permission or its memory depends on the
  /// entries before it.
  private boolean beginsBatch(Command command) {
    return switch (command) {
      case Command.Change(var mutation) ->
          mayChangeMany(mutation)
              || BatchPreparation.needsExactState(mutation)
              || (rules.enabled() && OperationRules.dependsOnLeases(mutation));
      case Command.Auth _, Command.Purge _, Command.TableChange _, Command.TransactionStep _ ->
          true;
      case Command.Membership _, Command.SetFlushPoint _, Command.Reclaim _ -> false;
    };
  }

  private static @Nullable CommandEnvelope decode(Entry entry) {
    return entry.kind() == Entry.Kind.COMMAND ? EnvelopeCodec.decode(entry.payload()) : null;
  }

  static boolean mayChangeMany(Mutation mutation) {
    return switch (mutation) {
      case Operation.DeleteRange delete -> !delete.span().single();
      case Operation.GuardedCommit commit ->
          mayDeleteMany(commit.success()) || mayDeleteMany(commit.failure());
      case Mutation.RevokeLease _ -> true;
      case Operation.Put _, Mutation.GrantLease _, Mutation.Compact _ -> false;
    };
  }

  // A loop, since a stream for each transaction costs 1 % of its processor time.
  private static boolean mayDeleteMany(List<Operation> operations) {
    for (var operation : operations) {
      boolean many =
          switch (operation) {
            case Operation.DeleteRange delete -> !delete.span().single();
            case Operation.GuardedCommit commit -> mayChangeMany(commit);
            case Operation.Put _, Operation.Range _ -> false;
          };
      if (many) {
        return true;
      }
    }
    return false;
  }
}
