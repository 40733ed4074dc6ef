package io.concordkv.node.shard;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.mvcc.store.BatchPreparation;
import io.concordkv.mvcc.store.ChangeOnly;
import io.concordkv.node.auth.AuthSizes;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.SplitCommand;
import io.concordkv.node.intent.StepPlan;
import io.concordkv.node.table.MembershipEntry;
import io.concordkv.node.table.SpaceCost;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.Entry;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.storage.engine.lsm.compaction.ReclaimPlan;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Consecutive entries that become one batch of the engine. The memtable is rotated only behind a
/// batch.
///
/// An entry that may change many keys has a batch of its own: its effect on the engine's size is
/// known only after its application. So has a purge step, which depends on earlier writes, and a
/// change of a table such as an alarm, which decides about later ones.
final class ApplyBatch {
  /// Limit of the first capacity of the lists, since a batch may end after one of many entries.
  private static final int MAX_EXPECTED_CHANGES = 64;

  final List<Mutation> changes;

  /// The requests of the changes, in the same order.
  final List<RequestId> requests;

  /// The envelopes of [#requests].
  final List<CommandEnvelope> envelopes;

  /// Indexes of the changes whose answers are too large to build.
  final BitSet unanswered = new BitSet();

  /// The limit of the reads at past revisions. Only the first change has such reads.
  long pastBytes = Long.MAX_VALUE;

  /// The answer to the only change, if it is a long deletion with its pairs.
  @Nullable DeletedPairs deleted;

  final List<MembershipEntry> membershipEntries = new ArrayList<>();

  /// The requests of changes that an alarm or a transaction excludes, or that their callers may not
  /// make.
  final Map<RequestId, ErrorCode> refused = new LinkedHashMap<>();

  /// A command for another table than that of the members. It is the last entry of its batch: later
  /// entries need its result.
  @Nullable CommandEnvelope tableCommand;

  /// A step of a transaction, which is alone in its batch: it depends on earlier writes and locks,
  /// and decides about later ones.
  @Nullable CommandEnvelope step;

  @Nullable StepPlan plan;

  /// The request of a step that the role of the shard forbids.
  @Nullable RequestId refusedStep;

  /// The change of users in a replayed record.
  @Nullable CommandEnvelope replayedUsers;

  JournalApplier.Sequel sequel = JournalApplier.Sequel.NONE;

  /// Whether the items of a copy contradict each other.
  boolean malformed;

  /// The requests of maintenance commands.
  final List<RequestId> maintenanceRequests = new ArrayList<>();

  private final OperationRules rules;

  /// The position of the last entry, with the configuration behind it.
  SnapshotMark after;

  @Nullable PurgeStep purge;

  /// Whether the memtable is rotated behind the batch. False for a [#heavy] one, whose size is not
  /// known yet.
  boolean rotates;

  /// The merges that come with this rotation.
  ReclaimPlan reclaim = ReclaimPlan.NONE;

  /// A single entry, counted by the bytes that it writes.
  boolean heavy;

  private ApplyBatch(SnapshotMark before, OperationRules rules, int expectedChanges) {
    changes = new ArrayList<>(expectedChanges);
    requests = new ArrayList<>(expectedChanges);
    envelopes = new ArrayList<>(expectedChanges);
    after = before;
    this.rules = rules;
  }

  /// The first batch of `entries` from index `from` on. There is at least one entry.
  static ApplyBatch first(
      List<Entry> entries,
      int from,
      SnapshotMark before,
      FlushSchedule flushSchedule,
      OperationRules rules) {
    var run = new ApplyBatch(before, rules, Math.min(entries.size() - from, MAX_EXPECTED_CHANGES));
    for (int place = from;
        place < entries.size() && !run.rotates && run.tableCommand == null;
        place++) {
      var entry = entries.get(place);
      var command = entry.kind() == Entry.Kind.COMMAND ? decode(entry.payload()) : null;
      boolean alone = command != null && command.isAlone();
      if (place > from && (alone || (command != null && command.needsState(rules.enabled())))) {
        return run;
      }
      run.add(entry, command);
      if (alone) {
        run.heavy = true;
        return run;
      }
      run.rotates |= flushSchedule.add(entry);
      if (entry.kind() == Entry.Kind.CONFIGURATION) {
        // A recovery changes the positions of the later records.
        return run;
      }
    }
    return run;
  }

  /// Takes out the changes for which `refusals` returns an error.
  void refuse(Function<Mutation, @Nullable ErrorCode> refusals) {
    for (int i = changes.size() - 1; i >= 0; i--) {
      var refusal = refusals.apply(changes.get(i));
      if (refusal != null) {
        changes.remove(i);
        envelopes.remove(i);
        refused.put(requests.remove(i), refusal);
      }
    }
  }

  /// Applies a change without the reads for its answer.
  void leaveOutAnswer(int change) {
    changes.set(change, ChangeOnly.of(changes.get(change)));
    unanswered.set(change);
  }

  /// Whether the batch has a write that a full keyspace refuses, or a step that may have one.
  boolean addsData() {
    for (var change : changes) {
      if (SpaceCost.of(change) > 0) {
        return true;
      }
    }
    return step != null
        || (tableCommand != null && tableCommand.command() instanceof SplitCommand.Fill)
        || (tableCommand != null && tableCommand.command() instanceof JournalCommand.Stage)
        || (tableCommand != null && tableCommand.command() instanceof ShadowCommand.Load)
        || (tableCommand != null
            && tableCommand.command() instanceof Command.Auth(var change)
            && AuthSizes.cost(change) > 0);
  }

  /// The exclusive end of the batch in `entries`.
  int end(List<Entry> entries, int from) {
    return from + (int) (after.last().index() - entries.get(from).index()) + 1;
  }

  private record Decoded(CommandEnvelope envelope) {
    Command command() {
      return envelope.command();
    }

    RequestId request() {
      return envelope.request();
    }

    boolean isAlone() {
      return switch (command()) {
        case Command.Change(var mutation) -> mayChangeMany(mutation);
        case Command.Purge _, Command.TableChange _, Command.TransactionStep _ -> true;
        case Command.SetFlushPoint _, Command.Reclaim _, Command.Auth _, Command.Membership _ ->
            false;
      };
    }

    /// Whether its permission or its memory depends on the entries before it.
    boolean needsState(boolean guarded) {
      return switch (command()) {
        case Command.Auth _ -> true;
        case Command.Change(var mutation) ->
            BatchPreparation.needsExactState(mutation)
                || (guarded && OperationRules.dependsOnLeases(mutation));
        case Command.Purge _,
            Command.TableChange _,
            Command.TransactionStep _,
            Command.SetFlushPoint _,
            Command.Reclaim _,
            Command.Membership _ ->
            false;
      };
    }
  }

  private static Decoded decode(Bytes payload) {
    return new Decoded(EnvelopeCodec.decode(payload));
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

  private void add(Entry entry, @Nullable Decoded command) {
    var configuration = after.configuration();
    if (entry.kind() == Entry.Kind.CONFIGURATION) {
      membershipEntries.add(
          MembershipEntry.of(entry.index(), ConfigurationEntry.decode(entry.payload())));
      configuration = entry.after(configuration);
    }
    after = new SnapshotMark(entry.position(), configuration);
    if (command == null) {
      return;
    }
    switch (command.command()) {
      case Command.Change(var mutation) -> {
        var why = rules.enabled() ? rules.refusal(command.envelope().by(), mutation) : null;
        if (why == null) {
          changes.add(mutation);
          envelopes.add(command.envelope());
          requests.add(command.request());
        } else {
          refused.put(command.request(), why);
        }
      }
      case Command.Auth _, Command.TableChange _ -> tableCommand = command.envelope();
      case Command.Membership _ ->
          membershipEntries.add(new MembershipEntry(entry.index(), command.envelope(), null));
      case Command.SetFlushPoint _ -> {
        maintenanceRequests.add(command.request());
        rotates = true;
      }
      case Command.Reclaim(var merges) -> {
        maintenanceRequests.add(command.request());
        rotates = true;
        reclaim = merges;
      }
      case Command.TransactionStep _ -> step = command.envelope();
      case Command.Purge(var step) -> {
        maintenanceRequests.add(command.request());
        purge = step;
      }
    }
  }
}
