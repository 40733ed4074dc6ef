package io.concordkv.node.shard;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.store.ChangeOnly;
import io.concordkv.mvcc.store.KeyspaceImport;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.auth.StoredAuth;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.intent.AppliedStep;
import io.concordkv.node.intent.KeptRecords;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.node.journal.BaseRows;
import io.concordkv.node.journal.JournalKeys;
import io.concordkv.node.journal.JournalRecords;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.table.ShardTables;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The part of [CommandApplier] that obeys the role of the shard, writes its journal, and applies
/// each [JournalCommand].
///
/// A replayed record takes the path of its original command, without permissions, alarms and locks.
/// So it gets the same revision, and reaches watches and other observers.
final class JournalApplier {
  /// The work behind the write of a batch.
  enum Sequel {
    NONE,
    /// A base is complete, and the memory must be read from it.
    RELOAD,
    /// A shadow has loaded versions of a base.
    VERSIONS,
    /// The users were replaced, and must be read.
    USERS,
    /// The shard serves clients again, or its revision has jumped.
    OPEN
  }

  private final ShardJournal journal;
  private final MvccStore store;
  private final ShardTables tables;
  private final StoredTransactions transactions;

  /// The revisions before the first change of the batch, and behind each.
  private final List<Long> revisions = new ArrayList<>();

  JournalApplier(CommandApplier.Target target) {
    journal = target.journal();
    store = target.store();
    tables = target.tables();
    transactions = target.transactions();
  }

  /// Takes out the commands that the role forbids.
  void refuse(ApplyBatch run) {
    if (journal.role() == ShardRole.PRIMARY) {
      return;
    }
    run.refuse(_ -> ErrorCode.NOT_PRIMARY);
    var command = run.tableCommand;
    if (command != null && JournalRecords.changesData(command.command())) {
      run.refused.put(command.request(), ErrorCode.NOT_PRIMARY);
      run.tableCommand = null;
    }
    if (run.step != null && !allows(run.step.command())) {
      run.refusedStep = run.step.request();
      run.step = null;
    }
    if (journal.isLoading()) {
      run.purge = null;
    }
  }

  private boolean allows(Command step) {
    boolean drains = journal.role() == ShardRole.DRAINING;
    return switch (step) {
      case Command.Forget(var ids, _) -> drains || (ids.isEmpty() && !journal.isLoading());
      case Command.Decide decide -> drains && KeptRecords.isKept(decide.participants());
      default -> drains && step instanceof Command.Resolve;
    };
  }

  /// Adds the changes or the step within a command for a copy to its batch.
  void unpack(ApplyBatch run) {
    revisions.clear();
    reached(store.revision());
    var envelope = run.tableCommand;
    if (envelope == null
        || !(envelope.command() instanceof JournalCommand command)
        || !accepts(command)) {
      return;
    }
    if (command instanceof JournalCommand.Settle(_, var id, var committed)) {
      run.plan = transactions.planReplay(inner(envelope, new Command.Resolve(id, committed)));
    } else if (command instanceof JournalCommand.Replay(_, var items)) {
      for (var item : items) {
        if (item instanceof JournalItem.Change record) {
          switch (EnvelopeCodec.decodeBare(record.command())) {
            case Command.Change(var mutation) -> run.changes.add(mutation);
            case Command.TransactionStep step ->
                run.plan = transactions.planReplay(inner(envelope, step));
            case Command users ->
                run.replayedUsers = replaysUsers() ? inner(envelope, users) : null;
          }
        }
      }
    }
  }

  /// After a trial, the default shard has its final users before its first item. Those of earlier
  /// times would admit clients during the replay.
  private boolean replaysUsers() {
    return !tables.copies().decision().tried();
  }

  /// The read that turns a [JournalCommand.LoadPiece] into the replay of its piece, for a worker.
  /// Null: the batch needs none.
  @Nullable Supplier<CommandEnvelope> readPiece(ApplyBatch run, Engine engine) {
    var envelope = run.tableCommand;
    if (envelope == null
        || !(envelope.command() instanceof JournalCommand.LoadPiece(var number))
        || number != journal.replayed()) {
      return null;
    }
    var view = engine.view();
    return () ->
        JournalKeys.readStaged(view, number) instanceof JournalItem.BasePiece piece
            ? inner(envelope, new JournalCommand.Replay(number, List.of(piece)))
            : envelope;
  }

  /// Whether the batch completes a base.
  boolean endsBase(ApplyBatch run) {
    return run.tableCommand != null
        && run.tableCommand.command() instanceof JournalCommand.Replay replay
        && accepts(replay)
        && replay.items().getFirst() instanceof JournalItem.BaseEnd;
  }

  private static CommandEnvelope inner(CommandEnvelope outer, Command command) {
    return CommandEnvelope.of(outer.group(), outer.request(), Principal.CLUSTER, 0, command);
  }

  private boolean accepts(JournalCommand command) {
    boolean standby = journal.role() == ShardRole.STANDBY;
    return switch (command) {
      case JournalCommand.Recording _, JournalCommand.Trim _ -> true;
      case JournalCommand.SetRole set ->
          set.stamp() >= journal.stamp()
              && (!journal.isLoading() || set.role() == ShardRole.STANDBY);
      case JournalCommand.Stage stage ->
          stage.stamp() >= journal.stamp() && stage.first() <= journal.staged();
      case JournalCommand.Replay(var first, var items) ->
          standby
              && first == journal.replayed()
              && first + items.size() <= journal.staged()
              && continues(items.getFirst());
      // A valid one has become a Replay.
      case JournalCommand.LoadPiece _ -> false;
      case JournalCommand.SetUsers set -> set.stamp() >= journal.stamp();
      case JournalCommand.Bump bump ->
          standby && !journal.isLoading() && bump.stamp() >= journal.stamp();
      case JournalCommand.Settle settle ->
          standby && !journal.isLoading() && settle.stamp() >= journal.stamp();
    };
  }

  private boolean continues(JournalItem item) {
    return switch (item) {
      case JournalItem.Change record ->
          !journal.isLoading() && record.position() == journal.position() + 1;
      case JournalItem.BasePiece piece -> piece.number() == 0 || journal.isLoading();
      case JournalItem.BaseEnd _ -> journal.isLoading();
      case JournalItem.Drop _ -> false;
    };
  }

  /// The next change of the batch has left the store at `revision`.
  void reached(long revision) {
    if (journal.position() > 0) {
      revisions.add(revision);
    }
  }

  /// Records the changes and the step of clients. `batch` has their rows and no others.
  void record(
      ApplyBatch run, List<Outcome> outcomes, @Nullable AppliedStep step, WriteBatch batch) {
    if (journal.position() == 0) {
      return;
    }
    for (int i = 0; i < run.requests.size(); i++) {
      record(run.envelopes.get(i), i, run.changes.get(i), outcomes.get(i), batch);
    }
    var envelope = run.step;
    if (envelope != null && step != null && !batch.isEmpty()) {
      var logged = (Command.TransactionStep) envelope.command();
      var effect =
          JournalRecords.effect(Objects.requireNonNullElse(step.withSums(), logged), step.result());
      if (effect != null) {
        boolean free = JournalRecords.neededShards(effect, transactions).isEmpty();
        append(
            envelope,
            store.revision(),
            effect,
            free ? ShardPositions.NONE : envelope.needs(),
            batch);
      }
    }
  }

  /// Records the changes that the command of `envelope` has repeated in a shadow.
  void recordReplay(
      CommandEnvelope envelope, List<Mutation> changes, List<Outcome> outcomes, WriteBatch batch) {
    for (int i = 0; i < changes.size() && journal.position() > 0; i++) {
      record(envelope, i, changes.get(i), outcomes.get(i), batch);
    }
  }

  /// @param place that of `change` in its batch
  private void record(
      CommandEnvelope envelope, int place, Mutation change, Outcome outcome, WriteBatch batch) {
    long revision = revisions.get(place + 1);
    boolean effective =
        change instanceof Operation
            ? revision > revisions.get(place)
            : !(outcome instanceof Outcome.Rejected);
    if (effective) {
      var command = new Command.Change(ChangeOnly.of(change));
      append(envelope, revision, command, ShardPositions.NONE, batch);
    }
  }

  private void append(
      CommandEnvelope envelope,
      long revision,
      Command command,
      @Nullable ShardPositions needs,
      WriteBatch batch) {
    journal.append(
        at -> JournalRecords.of(at, envelope.proposedAtMillis(), revision, command, needs), batch);
  }

  /// An unsafe recovery may have lost records that a reader has. So all readers take a new base.
  /// Shard 1 may also give out forgotten ids of shards again, so no backup is continued.
  void recover(ApplyBatch run, WriteBatch batch) {
    for (var entry : run.membershipEntries) {
      var envelope = entry.envelope();
      if (envelope != null && envelope.command() instanceof Command.Recover) {
        tables.schedules().endBackups(batch);
        tables.histories().renew(null, envelope.proposedAtMillis(), batch);
        if ((journal.position() > 0 || tables.copies().isUsed())
            && journal.role() != ShardRole.STANDBY) {
          bump(envelope, batch);
        }
      }
    }
  }

  private void bump(CommandEnvelope envelope, WriteBatch batch) {
    journal.jumpTo(
        ShardJournal.bumped(journal.position(), envelope.proposedAtMillis() * 1000), batch);
  }

  /// Applies the command for a table or for the journal. Returns the reason of a refusal, or null.
  @Nullable ErrorCode apply(
      ApplyBatch run, CommandEnvelope envelope, long index, WriteBatch batch) {
    if (!(envelope.command() instanceof JournalCommand command)) {
      var refusal = tables.apply(envelope, index, batch);
      if (refusal == null
          && journal.position() > 0
          && JournalRecords.changesData(envelope.command())) {
        append(envelope, store.revision(), envelope.command(), ShardPositions.NONE, batch);
      }
      return refusal;
    } else if (!accepts(command)) {
      return ErrorCode.COPY_OUTDATED;
    }
    switch (command) {
      case JournalCommand.Recording recording -> {
        boolean unstarted = journal.position() == 0;
        journal.record(recording, batch);
        // Replicas that were lost in an unsafe recovery may have started the journal before.
        if (unstarted
            && journal.position() > 0
            && run.after.last().term() >= Command.Recover.SKIPPED_TERMS) {
          bump(envelope, batch);
        }
      }
      case JournalCommand.Trim(var upTo) -> journal.trim(upTo, batch);
      case JournalCommand.SetRole set -> setRole(run, set, batch);
      case JournalCommand.Stage stage -> stage(run, stage, envelope.group(), index, batch);
      case JournalCommand.Replay(_, var items) -> {
        items.forEach(item -> replay(run, item, index, batch));
        boolean refused =
            run.replayedUsers != null && tables.apply(run.replayedUsers, index, batch) != null;
        run.malformed |=
            refused
                || (items.getLast() instanceof JournalItem.Change last
                    && last.revision() != store.revision());
      }
      case JournalCommand.Bump(_, var floor) -> {
        KeyspaceImport.bump(store, ShardJournal.bumped(store.revision(), floor), batch);
        run.sequel = Sequel.OPEN;
      }
      case JournalCommand.SetUsers set -> setUsers(run, set, batch);
      case JournalCommand.Settle _, JournalCommand.LoadPiece _ -> {}
    }
    if (run.malformed) {
      var alarm = new Command.SetAlarm(true, new Alarm(0, Alarm.CORRUPT));
      var _ = tables.apply(inner(envelope, alarm), index, batch);
    }
    return null;
  }

  private void setRole(ApplyBatch run, JournalCommand.SetRole set, WriteBatch batch) {
    var before = journal.role();
    journal.setRole(set.role(), set.stamp(), batch);
    if ((before == ShardRole.STANDBY) != (set.role() == ShardRole.STANDBY)) {
      // They name the shards of the other cluster, and no intent needs them any more.
      transactions.removeRecords(batch);
      // A restore or another cluster replaces the keys that followed etcd.
      tables.shadow().reset(batch);
    }
    if (set.role() != ShardRole.PRIMARY) {
      return;
    }
    journal.restage(0, 0, batch);
    if (before != ShardRole.PRIMARY) {
      tables.leaseTimes().reset(batch);
      run.sequel = Sequel.OPEN;
    }
    if (before == ShardRole.STANDBY && set.floor() == 0) {
      journal.record(new JournalCommand.Recording(true, set.stamp()), batch);
    } else if (before == ShardRole.STANDBY) {
      journal.jumpTo(ShardJournal.bumped(journal.position(), set.floor()), batch);
      tables.histories().renew(tables.copies().sink().plan(), journal.position(), batch);
      if (set.bumpsRevision()) {
        KeyspaceImport.bump(store, ShardJournal.bumped(store.revision(), set.floor()), batch);
      }
    }
  }

  private void setUsers(ApplyBatch run, JournalCommand.SetUsers set, WriteBatch batch) {
    if (journal.role() == ShardRole.STANDBY) {
      journal.setRole(ShardRole.STANDBY, set.stamp(), batch);
      StoredAuth.ROWS.forEach(batch::deleteRange);
      set.users().write(batch);
      run.sequel = Sequel.USERS;
    }
  }

  private void stage(
      ApplyBatch run, JournalCommand.Stage stage, long shard, long index, WriteBatch batch) {
    if (stage.standby()) {
      setRole(run, new JournalCommand.SetRole(ShardRole.STANDBY, stage.stamp()), batch);
    } else {
      journal.setRole(journal.role(), stage.stamp(), batch);
    }
    if (!journal.isStagedBy(stage.stamp())) {
      journal.restage(stage.first(), stage.stamp(), batch);
    }
    if (stage.first() < journal.staged()) {
      return;
    }
    // A new shard has nothing to lose, so its first base is written once.
    boolean empty = stage.standby() && shard != ShardMap.DEFAULT_SHARD && journal.position() == 0;
    for (var item : stage.items()) {
      if (empty
          && journal.replayed() == journal.staged()
          && item instanceof JournalItem.BasePiece
          && continues(item)) {
        replay(run, item, index, batch);
      } else {
        journal.stage(item, batch);
      }
    }
  }

  private void replay(ApplyBatch run, JournalItem item, long index, WriteBatch batch) {
    journal.countReplay(batch);
    if (item instanceof JournalItem.BasePiece piece) {
      if (piece.number() == 0) {
        store.suspend();
        var pair = tables.copies().pair();
        if (pair.role() == PairRole.STANDBY) {
          // The base may be of another history. The standby adopts its id when it is complete.
          tables.histories().renewCopy(!pair.complete(), index, batch);
        }
        journal.setLoading(BaseRows.memoryBytes(piece));
      }
      journal.countLoaded(BaseRows.residentBytes(piece));
      if (journal.spareBytes() >= 0) {
        BaseRows.write(piece, index, replaysUsers(), batch);
      }
      return;
    }
    journal.jumpTo(item.position(), batch);
    if (item instanceof JournalItem.BaseEnd) {
      if (run.malformed) {
        BaseRows.discardKeys(batch);
      }
      journal.setLoading(0);
      run.sequel = Sequel.RELOAD;
    }
  }
}
