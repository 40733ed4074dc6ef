package io.concordkv.node.shard;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Revision;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.lease.Lessor;
import io.concordkv.mvcc.store.KeyspaceImport;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.auth.StoredAuth;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.table.LeaseTimes;
import io.concordkv.node.table.ShadowTable;
import io.concordkv.node.table.ShardTables;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The part of [CommandApplier] that keeps clients out of a shadow, and applies each
/// [ShadowCommand].
///
/// A replayed change takes the path of a client's change. So it reaches watches and the journal,
/// and its revisions, versions and events are computed here. They are then compared with etcd's.
///
/// Bases and users have no records. They make the readers of the journal take a new base.
final class ShadowApplier {
  private final MvccStore store;
  private final ShardTables tables;
  private final ShadowTable shadow;
  private final StoredTransactions transactions;
  private final ShardJournal journal;
  private final Lessor lessor;
  private final JournalApplier journaling;

  /// The verdict on the command of the current batch, from before its changes.
  private @Nullable ErrorCode refusal;

  ShadowApplier(CommandApplier.Target target, JournalApplier journaling) {
    this.journaling = journaling;
    store = target.store();
    tables = target.tables();
    shadow = tables.shadow();
    transactions = target.transactions();
    journal = target.journal();
    lessor = target.lessor();
  }

  /// Takes out the commands of clients that the mode forbids.
  void refuse(ApplyBatch run) {
    if (shadow.mode() == ShadowMode.OPEN) {
      return;
    }
    run.refuse(_ -> shadow.refusal());
    var envelope = run.tableCommand;
    var why = envelope == null ? null : shadow.refusal(envelope.command());
    if (envelope != null && why != null) {
      run.refused.put(envelope.request(), why);
      run.tableCommand = null;
    }
  }

  /// Checks the shadow command of a batch, and adds its changes to the batch.
  void unpack(ApplyBatch run) {
    if (run.tableCommand == null
        || !(run.tableCommand.command() instanceof ShadowCommand command)) {
      return;
    }
    refusal = check(command);
    if (refusal == null && command instanceof ShadowCommand.Replay replay) {
      replay.changes().forEach(change -> addWithLeases(change, run.changes));
    } else if (refusal == null && command instanceof ShadowCommand.SetLeases leases) {
      leases.existing().stream()
          .filter(lease -> store.lease(lease.id()) == null)
          .forEach(
              lease -> run.changes.add(new Mutation.GrantLease(lease.id(), lease.ttlSeconds())));
      leases.ended().stream()
          .filter(id -> !KeyspaceImport.hasKeys(store, id))
          .forEach(id -> run.changes.add(new Mutation.RevokeLease(id)));
    }
  }

  /// A lease may have ended in etcd before the follower could ask for it. If an earlier change of
  /// the batch has granted it, the second grant has no effect.
  private void addWithLeases(Mutation change, List<Mutation> changes) {
    for (var operation : ShadowCommand.operations(change)) {
      if (operation instanceof Operation.Put put
          && put.lease() != 0
          && store.lease(put.lease()) == null) {
        changes.add(new Mutation.GrantLease(put.lease(), ShadowCommand.UNKNOWN_TTL_SECONDS));
      }
    }
    changes.add(change);
  }

  private @Nullable ErrorCode check(ShadowCommand command) {
    if (journal.role() != ShardRole.PRIMARY) {
      return ErrorCode.NOT_PRIMARY;
    } else if (command instanceof ShadowCommand.Update update) {
      return check(update);
    } else if (isCorrupt()) {
      return ErrorCode.CORRUPT;
    }
    boolean loading = shadow.mode() == ShadowMode.LOADING;
    boolean following = shadow.mode() == ShadowMode.FOLLOWING;
    boolean expected =
        switch (command) {
          case ShadowCommand.Clear _ -> loading;
          case ShadowCommand.Load _ -> loading && shadow.loadsBase();
          case ShadowCommand.Replay replay ->
              following && shadow.differsAt() == 0 && replay.afterRevision() == store.revision();
          case ShadowCommand.SetUsers _ -> (loading || following) && shadow.copiesUsers();
          case ShadowCommand.SetLeases _, ShadowCommand.Update _ -> loading || following;
        };
    if (!expected || command.owner() != shadow.owner()) {
      return ErrorCode.SHADOW_CHANGED;
    }
    return command instanceof ShadowCommand.SetUsers(_, var users)
            && tables.auth().enabled()
            && !users.enabled()
        ? ErrorCode.SHADOW_REFUSED
        : null;
  }

  private @Nullable ErrorCode check(ShadowCommand.Update update) {
    if (update.ifVersion() != shadow.version()
        || (update.ifRevision() != 0 && update.ifRevision() != store.revision())) {
      return ErrorCode.SHADOW_CHANGED;
    }
    var from = shadow.mode();
    var to = update.mode();
    if (from == to) {
      return null;
    } else if (transactions.hasIntents()) {
      return ErrorCode.LOCK_TIMEOUT;
    } else if (from == ShadowMode.OPEN && to == ShadowMode.LOADING) {
      return isEmpty() ? null : ErrorCode.SHADOW_NEEDS_EMPTY;
    } else if (from == ShadowMode.FOLLOWING && to == ShadowMode.OPEN && isCorrupt()) {
      return ErrorCode.CORRUPT;
    }
    boolean allowed =
        switch (to) {
          case LOADING -> true;
          case FOLLOWING -> from == ShadowMode.LOADING && !shadow.loadsBase();
          case CLOSED -> from == ShadowMode.OPEN;
          // A part of a base, or data that differs from etcd's, never becomes the data of clients.
          case OPEN -> from == ShadowMode.LOADING ? isEmpty() : shadow.differsAt() == 0;
        };
    return allowed ? null : ErrorCode.SHADOW_REFUSED;
  }

  private boolean isEmpty() {
    return store.count(Span.prefix(Bytes.EMPTY)) == 0 && !store.hasLeases();
  }

  private boolean isCorrupt() {
    return tables.notices().alarms().stream().anyMatch(alarm -> alarm.type() == Alarm.CORRUPT);
  }

  /// Completes the command of `envelope`, whose changes have given `result`. Returns the reason of
  /// a refusal, or null.
  @Nullable ErrorCode apply(
      ApplyBatch run,
      CommandEnvelope envelope,
      MvccStore.Applied result,
      long index,
      WriteBatch batch) {
    if (refusal != null) {
      return refusal;
    }
    var command = (ShadowCommand) envelope.command();
    journaling.recordReplay(envelope, run.changes, result.outcomes(), batch);
    for (int i = 0; i < run.changes.size(); i++) {
      LeaseTimes.track(lessor, run.changes.get(i), result.outcomes().get(i));
    }
    switch (command) {
      case ShadowCommand.Update update -> {
        if (update.mode() == ShadowMode.OPEN && shadow.mode() != ShadowMode.OPEN) {
          tables.leaseTimes().reset(batch);
          run.sequel = JournalApplier.Sequel.OPEN;
        }
      }
      case ShadowCommand.Clear _ -> {
        KeyspaceImport.clear(store, batch);
        tables.leaseTimes().reset(batch);
        replaced(run, JournalApplier.Sequel.RELOAD, batch);
      }
      case ShadowCommand.Load load -> {
        command = load(load, batch);
        replaced(run, JournalApplier.Sequel.VERSIONS, batch);
      }
      case ShadowCommand.Replay replay -> compare(replay, result.revisions(), batch);
      case ShadowCommand.SetLeases leases -> {
        if (KeyspaceImport.retime(store, leases.existing(), batch)) {
          replaced(run, JournalApplier.Sequel.NONE, batch);
        }
      }
      case ShadowCommand.SetUsers(_, var users) -> {
        StoredAuth.ROWS.forEach(batch::deleteRange);
        // The revision only grows, so that no token of the replaced users is valid.
        users.at(Math.max(users.revision(), tables.auth().revision() + 1)).write(batch);
        replaced(run, JournalApplier.Sequel.USERS, batch);
      }
    }
    return shadow.apply(command, envelope.by(), index, batch);
  }

  /// Returns the part of `load` that was new.
  private ShadowCommand load(ShadowCommand.Load load, WriteBatch batch) {
    long revision = store.revision();
    var fresh =
        load.versions().stream()
            .dropWhile(each ->
                each.pair().modRevision() < revision
                    || (each.pair().modRevision() == revision && each.sub() < shadow.nextSub()))
            .toList();
    KeyspaceImport.append(store, fresh, ShadowCommand.UNKNOWN_TTL_SECONDS, batch);
    if (load.endRevision() != 0) {
      KeyspaceImport.end(store, load.endRevision(), load.compactRevision(), batch);
    }
    return new ShadowCommand.Load(load.owner(), fresh, load.endRevision(), load.compactRevision());
  }

  private void compare(ShadowCommand.Replay replay, List<Revision> made, WriteBatch batch) {
    var wanted = replay.digests();
    for (int i = 0; i < Math.max(made.size(), wanted.size()); i++) {
      if (i == made.size()
          || i == wanted.size()
          || ShadowCommand.digest(made.get(i).events()) != wanted.get(i)) {
        shadow.differ(replay.afterRevision() + 1 + i, batch);
        return;
      }
    }
  }

  private void replaced(ApplyBatch run, JournalApplier.Sequel sequel, WriteBatch batch) {
    run.sequel = sequel;
    if (journal.position() > 0) {
      journal.jumpTo(journal.position() + 1, batch);
    }
  }
}
