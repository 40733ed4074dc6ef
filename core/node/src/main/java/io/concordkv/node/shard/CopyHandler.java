package io.concordkv.node.shard;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.store.KeyspaceImport;
import io.concordkv.mvcc.store.KeyspaceImport.RowRelations;
import io.concordkv.mvcc.store.LoadedValues;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.auth.StoredAuth;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.command.WriteId;
import io.concordkv.node.command.WriteKey;
import io.concordkv.node.intent.StepPlan;
import io.concordkv.node.journal.BaseRows;
import io.concordkv.node.journal.JournalKeys;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.table.ShardTables;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Applies the commands of backups, restores and standbys: each [JournalCommand].
///
/// A replayed record takes the path of its original command, without permissions, alarms and locks.
/// So it gets the same revision, and reaches watches and other observers.
final class CopyHandler implements BatchHandler<ApplyBatch.Copy> {
  private final CommandApplier.Target shard;
  private final ShardJournal journal;
  private final ShardTables tables;
  private final BatchStore store;
  private final JournalWriter writer;
  private final ShardListener listener;

  /// The commands of clients that a [JournalCommand] repeats.
  ///
  /// @param keys the idempotency key of each change, or null for a change without one
  private record Replayed(
      List<Mutation> changes,
      List<@Nullable WriteKey> keys,
      @Nullable StepPlan step,
      @Nullable CommandEnvelope users) {
    /// The bindings whose stored holders the changes need.
    List<WriteId> heldIds() {
      var ids = new ArrayList<WriteId>(0);
      for (var key : keys) {
        if (key != null && key.holder() != null) {
          ids.add(key.id());
        }
      }
      return ids;
    }
  }

  CopyHandler(
      CommandApplier.Target shard, BatchStore store, JournalWriter writer, ShardListener listener) {
    this.shard = shard;
    this.store = store;
    this.writer = writer;
    this.listener = listener;
    journal = shard.journal();
    tables = shard.tables();
  }

  @Override
  public void prepare(ApplyBatch.Copy batch, Consumer<Prepared> ready) {
    var command = batch.command();
    if (command instanceof JournalCommand.LoadPiece(var number) && number == journal.replayed()) {
      var view = shard.engine().view();
      store.read(
          Lane.APPLY,
          () ->
              JournalKeys.readStaged(view, number) instanceof JournalItem.BasePiece piece
                  ? new JournalCommand.Replay(number, List.of(piece))
                  : command,
          replay -> load(new ApplyBatch.Copy(batch.end(), batch.envelope(), replay), ready));
    } else {
      load(batch, ready);
    }
  }

  private void load(ApplyBatch.Copy batch, Consumer<Prepared> ready) {
    if (!accepts(batch.command())) {
      Runnable refuse = () -> listener.settled(batch.envelope().request(), ErrorCode.COPY_OUTDATED);
      ready.accept(_ -> Result.of(AppliedChanges.NONE, isStage(batch), refuse));
      return;
    }
    var replayed = unpack(batch);
    if (batch.command() instanceof JournalCommand.Replay(_, var items)
        && items.getFirst() instanceof JournalItem.BaseEnd) {
      store.read(
          Lane.BACKGROUND,
          RowRelations.check(shard.store(), journal.spareBytes()),
          fits -> ready.accept(rows -> apply(batch, replayed, LoadedValues.NOTHING, !fits, rows)));
    } else {
      store.loadResults(
          replayed.heldIds(),
          () ->
              store.load(
                  replayed.step() == null ? replayed.changes() : replayed.step().reads(),
                  List.of(),
                  Long.MAX_VALUE,
                  loaded -> ready.accept(rows -> apply(batch, replayed, loaded, false, rows))));
    }
  }

  private static boolean isStage(ApplyBatch.Copy batch) {
    return batch.command() instanceof JournalCommand.Stage;
  }

  private Replayed unpack(ApplyBatch.Copy batch) {
    var changes = new ArrayList<Mutation>();
    var keys = new ArrayList<@Nullable WriteKey>();
    StepPlan step = null;
    CommandEnvelope users = null;
    if (batch.command() instanceof JournalCommand.Settle(_, var id, var committed)) {
      step = shard.transactions().planReplay(inner(batch, new Command.Resolve(id, committed)));
    } else if (batch.command() instanceof JournalCommand.Replay(_, var items)) {
      for (var item : items) {
        if (item instanceof JournalItem.Change record) {
          switch (EnvelopeCodec.decodeBare(record.command())) {
            case Command.Change(var mutation) -> {
              changes.add(mutation);
              keys.add(EnvelopeCodec.bareKey(record.command()));
            }
            case Command.TransactionStep logged ->
                step = shard.transactions().planReplay(inner(batch, logged));
            case Command other -> users = replaysUsers() ? inner(batch, other) : null;
          }
        }
      }
    }
    return new Replayed(changes, keys, step, users);
  }

  /// Whether replayed records may change the users. After a trial of a restore, the default shard
  /// has its final users from the start. Earlier ones would admit clients during the replay.
  private boolean replaysUsers() {
    return !tables.copies().decision().tried();
  }

  private static CommandEnvelope inner(ApplyBatch.Copy batch, Command command) {
    var outer = batch.envelope();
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

  /// Raises the alarm `CORRUPT` if the items of the copy contradict each other.
  ///
  /// @param badBase whether the batch ends a base whose rows do so
  private Result apply(
      ApplyBatch.Copy batch,
      Replayed replayed,
      LoadedValues loaded,
      boolean badBase,
      WriteBatch rows) {
    long index = batch.end().index();
    var step = replayed.step();
    var changes =
        step == null
            ? store.apply(replayed.changes(), List.of(), loaded, rows)
            : AppliedChanges.of(shard.transactions().apply(step, index, loaded, rows));
    boolean malformed = badBase || (step != null && changes.anyRejected());
    for (int i = 0; step == null && i < changes.outcomes().size(); i++) {
      var key = replayed.keys().get(i);
      if (key != null && changes.outcomes().get(i) instanceof Outcome.Done(var result)) {
        shard.transactions().results().add(key, result, index, rows);
      }
    }
    store.addObserverRows(changes, rows);
    var sequel = execute(batch, malformed, rows);
    if (batch.command() instanceof JournalCommand.Replay(_, var items)) {
      malformed |= replayed.users() != null && tables.apply(replayed.users(), index, rows) != null;
      malformed |=
          items.getLast() instanceof JournalItem.Change last
              && last.revision() != shard.store().revision();
    }
    if (malformed) {
      var alarm = new Command.SetAlarm(true, new Alarm(0, Alarm.CORRUPT));
      var _ = tables.apply(inner(batch, alarm), index, rows);
    }
    boolean addsData = isStage(batch) || (step == null && changes.addsData());
    Runnable respond = () -> listener.settled(batch.envelope().request(), null);
    return new Result(changes, null, sequel, addsData, respond);
  }

  private Sequel execute(ApplyBatch.Copy batch, boolean malformed, WriteBatch rows) {
    long index = batch.end().index();
    var sequel = Sequel.NONE;
    switch (batch.command()) {
      case JournalCommand.Recording recording -> {
        boolean unstarted = journal.position() == 0;
        journal.record(recording, rows);
        // Skip the positions that replicas may have used before an unsafe recovery lost them.
        if (unstarted
            && journal.position() > 0
            && batch.end().position().last().term() >= Command.Recover.SKIPPED_TERMS) {
          writer.bump(batch.envelope(), rows);
        }
      }
      case JournalCommand.Trim(var upTo) -> journal.trim(upTo, rows);
      case JournalCommand.SetRole set -> {
        boolean opens = set.role() == ShardRole.PRIMARY && journal.role() != ShardRole.PRIMARY;
        if (opens && journal.role() == ShardRole.STANDBY) {
          // The source may have run a release without idempotency keys.
          shard.transactions().results().markGap(index, rows);
        }
        setRole(set, rows);
        sequel = opens ? Sequel.OPEN : sequel;
      }
      case JournalCommand.Stage stage -> stage(stage, batch.envelope().group(), index, rows);
      case JournalCommand.Replay(_, var items) -> {
        for (var item : items) {
          replay(item, index, rows);
          if (item instanceof JournalItem.BaseEnd) {
            if (malformed) {
              BaseRows.discardKeys(rows);
            }
            journal.setLoading(0);
            sequel = Sequel.RELOAD;
          }
        }
      }
      case JournalCommand.Bump(_, var floor) -> {
        bumpRevision(floor, rows);
        sequel = Sequel.OPEN;
      }
      case JournalCommand.SetUsers set when journal.role() == ShardRole.STANDBY -> {
        journal.setRole(ShardRole.STANDBY, set.stamp(), rows);
        StoredAuth.ROWS.forEach(rows::deleteRange);
        set.users().write(rows);
        sequel = Sequel.USERS;
      }
      case JournalCommand.SetUsers _, JournalCommand.Settle _, JournalCommand.LoadPiece _ -> {}
    }
    return sequel;
  }

  private void bumpRevision(long floor, WriteBatch rows) {
    KeyspaceImport.bump(shard.store(), ShardJournal.bumped(shard.store().revision(), floor), rows);
  }

  private void setRole(JournalCommand.SetRole set, WriteBatch rows) {
    var before = journal.role();
    // A restored snapshot keeps its keys, so the copy of a shadow must stay closed.
    boolean keepsKeys = journal.awaitsFirstBump();
    journal.setRole(set.role(), set.stamp(), rows);
    if (!keepsKeys && (before == ShardRole.STANDBY) != (set.role() == ShardRole.STANDBY)) {
      // The transaction records name shards of the other cluster, and no intent needs them.
      shard.transactions().removeRecords(rows);
      // A restore or another cluster replaces the keys that followed etcd.
      tables.shadow().reset(rows);
    }
    if (set.role() != ShardRole.PRIMARY) {
      return;
    }
    journal.restage(0, 0, rows);
    if (before != ShardRole.PRIMARY) {
      tables.leaseTimes().reset(rows);
    }
    if (before == ShardRole.STANDBY && set.floor() == 0) {
      journal.record(new JournalCommand.Recording(true, set.stamp()), rows);
    } else if (before == ShardRole.STANDBY) {
      journal.jumpTo(ShardJournal.bumped(journal.position(), set.floor()), rows);
      tables.histories().renew(tables.copies().destination().plan(), journal.position(), rows);
      if (set.bumpsRevision()) {
        bumpRevision(set.floor(), rows);
      }
    }
  }

  private void stage(JournalCommand.Stage stage, long group, long index, WriteBatch rows) {
    if (stage.standby()) {
      setRole(JournalCommand.SetRole.withoutBump(ShardRole.STANDBY, stage.stamp()), rows);
    } else {
      journal.setRole(journal.role(), stage.stamp(), rows);
    }
    if (!journal.isStagedBy(stage.stamp())) {
      journal.restage(stage.first(), stage.stamp(), rows);
    }
    if (stage.first() < journal.staged()) {
      return;
    }
    // A new shard has no data to protect, so its first base is applied at once instead of staged.
    boolean empty = stage.standby() && group != ShardMap.DEFAULT_SHARD && journal.position() == 0;
    for (var item : stage.items()) {
      if (empty
          && journal.replayed() == journal.staged()
          && item instanceof JournalItem.BasePiece
          && continues(item)) {
        replay(item, index, rows);
      } else {
        journal.stage(item, rows);
      }
    }
  }

  private void replay(JournalItem item, long index, WriteBatch rows) {
    journal.countReplay(rows);
    if (item instanceof JournalItem.BasePiece piece) {
      if (piece.number() == 0) {
        shard.store().suspend();
        var pair = tables.copies().pair();
        if (pair.role() == PairRole.STANDBY) {
          // The base may be of another history. The standby adopts its id when it is complete.
          tables.histories().renewCopy(!pair.complete(), index, rows);
        }
        journal.setLoading(BaseRows.memoryBytes(piece));
      }
      journal.countLoaded(BaseRows.residentBytes(piece));
      if (journal.spareBytes() >= 0) {
        BaseRows.write(piece, index, replaysUsers(), rows);
      }
      return;
    }
    journal.jumpTo(item.position(), rows);
  }
}
