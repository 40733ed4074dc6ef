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
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.table.LeaseTimes;
import io.concordkv.node.table.ShadowTable;
import io.concordkv.node.table.ShardTables;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Applies the commands of the replication from etcd: each [ShadowCommand].
///
/// A replayed change takes the path of a client's change. So it reaches watches and the journal,
/// and its revisions, versions and events are computed here. They are then compared with etcd's.
///
/// Bases and users have no records. They make the readers of the journal take a new base.
final class ShadowHandler implements BatchHandler<ApplyBatch.Shadow> {
  private final MvccStore store;
  private final ShardTables tables;
  private final ShadowTable shadow;
  private final StoredTransactions transactions;
  private final ShardJournal journal;
  private final Lessor lessor;
  private final BatchStore batchStore;
  private final JournalWriter writer;
  private final ShardListener listener;

  ShadowHandler(
      CommandApplier.Target target,
      BatchStore batchStore,
      JournalWriter writer,
      ShardListener listener) {
    this.batchStore = batchStore;
    this.writer = writer;
    this.listener = listener;
    store = target.store();
    tables = target.tables();
    shadow = tables.shadow();
    transactions = target.transactions();
    journal = target.journal();
    lessor = target.lessor();
  }

  @Override
  public void prepare(ApplyBatch.Shadow batch, Consumer<Prepared> ready) {
    var refusal = check(batch.command());
    if (refusal != null) {
      ready.accept(_ -> result(batch, AppliedChanges.NONE, Sequel.NONE, refusal));
      return;
    }
    var changes = changes(batch.command());
    batchStore.load(
        changes,
        List.of(),
        Long.MAX_VALUE,
        loaded ->
            ready.accept(
                rows -> apply(batch, batchStore.apply(changes, List.of(), loaded, rows), rows)));
  }

  private List<Mutation> changes(ShadowCommand command) {
    var changes = new ArrayList<Mutation>();
    if (command instanceof ShadowCommand.Replay replay) {
      replay.changes().forEach(change -> addWithLeases(change, changes));
    } else if (command instanceof ShadowCommand.SetLeases leases) {
      leases.existing().stream()
          .filter(lease -> store.lease(lease.id()) == null)
          .forEach(lease -> changes.add(new Mutation.GrantLease(lease.id(), lease.ttlSeconds())));
      leases.ended().stream()
          .filter(id -> !KeyspaceImport.hasKeys(store, id))
          .forEach(id -> changes.add(new Mutation.RevokeLease(id)));
    }
    return changes;
  }

  /// A lease may have ended in etcd before the replicator could ask for it. If an earlier change of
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

  private Result apply(ApplyBatch.Shadow batch, AppliedChanges changes, WriteBatch rows) {
    batchStore.addObserverRows(changes, rows);
    writer.record(changes, _ -> batch.envelope(), rows);
    for (int i = 0; i < changes.mutations().size(); i++) {
      LeaseTimes.track(lessor, changes.mutations().get(i), changes.outcomes().get(i));
    }
    var command = batch.command();
    var sequel = Sequel.NONE;
    switch (command) {
      case ShadowCommand.Update update -> {
        if (update.mode() == ShadowMode.OPEN && shadow.mode() != ShadowMode.OPEN) {
          tables.leaseTimes().reset(rows);
          // Clients may resend the writes that etcd has executed.
          transactions.results().markGap(batch.end().index(), rows);
          sequel = Sequel.OPEN;
        }
      }
      case ShadowCommand.Clear _ -> {
        KeyspaceImport.clear(store, rows);
        tables.leaseTimes().reset(rows);
        requireNewBase(rows);
        sequel = Sequel.RELOAD;
      }
      case ShadowCommand.Load load -> {
        command = load(load, rows);
        requireNewBase(rows);
        sequel = Sequel.VERSIONS;
      }
      case ShadowCommand.Replay replay -> compare(replay, changes.revisions(), rows);
      case ShadowCommand.SetLeases leases -> {
        if (KeyspaceImport.retime(store, leases.existing(), rows)) {
          requireNewBase(rows);
        }
      }
      case ShadowCommand.SetUsers(_, var users) -> {
        StoredAuth.ROWS.forEach(rows::deleteRange);
        // The revision only grows, so that no token of the replaced users is valid.
        users.at(Math.max(users.revision(), tables.auth().revision() + 1)).write(rows);
        requireNewBase(rows);
        sequel = Sequel.USERS;
      }
    }
    boolean hadWatches = shadow.watchRefusal() == null;
    var refusal = shadow.apply(command, batch.envelope().by(), batch.end().index(), rows);
    if (hadWatches && shadow.watchRefusal() != null) {
      sequel = Sequel.CLOSE;
    }
    return result(batch, changes, sequel, refusal);
  }

  private Result result(
      ApplyBatch.Shadow batch, AppliedChanges changes, Sequel sequel, @Nullable ErrorCode refusal) {
    boolean addsData = batch.command() instanceof ShadowCommand.Load || changes.addsData();
    Runnable respond = () -> listener.settled(batch.envelope().request(), refusal);
    return new Result(changes, null, sequel, addsData, respond);
  }

  /// Returns the part of `load` that was new.
  private ShadowCommand load(ShadowCommand.Load load, WriteBatch rows) {
    long revision = store.revision();
    var fresh =
        load.versions().stream()
            .dropWhile(each ->
                each.pair().modRevision() < revision
                    || (each.pair().modRevision() == revision && each.sub() < shadow.nextSub()))
            .toList();
    KeyspaceImport.append(store, fresh, ShadowCommand.UNKNOWN_TTL_SECONDS, rows);
    if (load.endRevision() != 0) {
      KeyspaceImport.end(store, load.endRevision(), load.compactRevision(), rows);
    }
    return new ShadowCommand.Load(load.owner(), fresh, load.endRevision(), load.compactRevision());
  }

  private void compare(ShadowCommand.Replay replay, List<Revision> made, WriteBatch rows) {
    var wanted = replay.digests();
    for (int i = 0; i < Math.max(made.size(), wanted.size()); i++) {
      if (i == made.size()
          || i == wanted.size()
          || ShadowCommand.digest(made.get(i).events()) != wanted.get(i)) {
        shadow.differ(replay.afterRevision() + 1 + i, rows);
        return;
      }
    }
  }

  /// Leaves a gap in the journal, which its readers cannot cross.
  private void requireNewBase(WriteBatch rows) {
    if (journal.position() > 0) {
      journal.jumpTo(journal.position() + 1, rows);
    }
  }
}
