package io.concordkv.node.shard;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.store.ChangeOnly;
import io.concordkv.mvcc.store.LoadedValues;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.command.WriteId;
import io.concordkv.node.table.LeaseTimes;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Applies the changes of clients, and changes of the members.
final class ChangesHandler implements BatchHandler<ApplyBatch.Changes> {
  private final Env env;
  private final CommandApplier.Target shard;
  private final BatchStore store;
  private final JournalWriter journal;
  private final ShardListener listener;
  private final BooleanSupplier closed;

  /// The mutations of a batch, with only those reads that their responses need.
  ///
  /// @param unanswered the places of those whose responses are too large to build
  /// @param pastBytes limits the reads at past revisions, which only the first mutation has
  /// @param deleted builds the response of the only mutation, if that is a long deletion
  private record Plan(
      List<Mutation> mutations,
      BitSet unanswered,
      long pastBytes,
      @Nullable DeletedPairs deleted) {}

  ChangesHandler(
      Env env,
      CommandApplier.Target shard,
      BatchStore store,
      JournalWriter journal,
      ShardListener listener,
      BooleanSupplier closed) {
    this.env = env;
    this.shard = shard;
    this.store = store;
    this.journal = journal;
    this.listener = listener;
    this.closed = closed;
  }

  @Override
  public void prepare(ApplyBatch.Changes batch, Consumer<Prepared> ready) {
    var ids = new ArrayList<WriteId>(batch.keyIndexes().size());
    batch.keyIndexes().keySet().forEach(key -> ids.add(key.id()));
    store.loadResults(ids, () -> check(batch, ready));
  }

  private void check(ApplyBatch.Changes committed, Consumer<Prepared> ready) {
    var batch = committed;
    var tables = shard.tables();
    if (shard.journal().role() != ShardRole.PRIMARY) {
      batch = refuse(batch, _ -> ErrorCode.NOT_PRIMARY);
    }
    if (tables.shadow().mode() != ShadowMode.OPEN) {
      batch = refuse(batch, _ -> tables.shadow().refusal());
    }
    if (!tables.split().serves()) {
      batch = refuse(batch, _ -> ErrorCode.SHARD_IS_SPLIT);
    }
    if (!batch.keyIndexes().isEmpty()) {
      var results = shard.transactions().results();
      batch = refuse(batch, each -> each.key() == null ? null : results.refusal(each.key()));
    }
    batch = refuse(batch, each -> tables.notices().refusal(mutation(each)));
    if (shard.transactions().hasIntents()) {
      batch = refuse(batch, each -> shard.transactions().refusal(mutation(each)));
    }
    load(batch, plan(batch), ready);
  }

  /// Returns `batch` with the changes for which `rule` has an error among the refused ones.
  private static ApplyBatch.Changes refuse(
      ApplyBatch.Changes batch, Function<CommandEnvelope, @Nullable ErrorCode> rule) {
    List<CommandEnvelope> kept = null;
    var refused = new ArrayList<>(batch.refused());
    for (int i = batch.changes().size() - 1; i >= 0; i--) {
      var why = rule.apply(batch.changes().get(i));
      if (why != null) {
        kept = kept == null ? new ArrayList<>(batch.changes()) : kept;
        refused.add(new ApplyBatch.Refusal(kept.remove(i).request(), why));
      }
    }
    return kept == null
        ? batch
        : new ApplyBatch.Changes(
            batch.end(),
            List.copyOf(kept),
            List.copyOf(refused),
            batch.membership(),
            batch.maintenance(),
            batch.keyIndexes(),
            batch.revision());
  }

  private static Mutation mutation(CommandEnvelope change) {
    return ((Command.Change) change.command()).mutation();
  }

  /// Leaves out each response that is too large or that no request waits for. So a change costs
  /// other members, and every member after a restart, only the change itself.
  private Plan plan(ApplyBatch.Changes batch) {
    var mutations = new ArrayList<Mutation>(batch.changes().size());
    var unanswered = new BitSet();
    long pastBytes = Long.MAX_VALUE;
    DeletedPairs deleted = null;
    for (var envelope : batch.changes()) {
      var change = mutation(envelope);
      boolean reads = listener.awaits(envelope.request());
      if (reads) {
        long bytes = shard.store().footprint(change).answerBytes();
        long reserved = listener.reserveAnswer(envelope.request(), bytes);
        pastBytes = mutations.isEmpty() ? reserved : pastBytes;
        if (reserved < bytes) {
          unanswered.set(mutations.size());
        } else if (batch.end().rotation() == ApplyBatch.Rotation.BY_SIZE) {
          deleted = DeletedPairs.of(change, shard.store());
        }
        reads = reserved >= bytes && deleted == null;
      }
      mutations.add(reads ? change : ChangeOnly.of(change));
    }
    return new Plan(mutations, unanswered, pastBytes, deleted);
  }

  private void load(ApplyBatch.Changes batch, Plan plan, Consumer<Prepared> ready) {
    store.load(
        plan.mutations(),
        batch.givenRevisions(),
        plan.pastBytes(),
        loaded -> {
          if (loaded != LoadedValues.TOO_LARGE) {
            ready.accept(rows -> apply(batch, plan, loaded, rows));
          } else if (!closed.getAsBoolean()) {
            load(batch, enlarge(plan, batch.changes().getFirst().request()), ready);
          }
        });
  }

  /// Doubles the memory of the first response, or else leaves it out. Its estimate came from the
  /// current revision, and a past one can have more data.
  private Plan enlarge(Plan plan, RequestId first) {
    long reserved = listener.reserveAnswer(first, 2 * plan.pastBytes());
    if (reserved > plan.pastBytes()) {
      return new Plan(plan.mutations(), plan.unanswered(), reserved, plan.deleted());
    }
    var mutations = new ArrayList<>(plan.mutations());
    mutations.set(0, ChangeOnly.of(mutations.getFirst()));
    var unanswered = (BitSet) plan.unanswered().clone();
    unanswered.set(0);
    return new Plan(mutations, unanswered, Long.MAX_VALUE, plan.deleted());
  }

  private Result apply(ApplyBatch.Changes batch, Plan plan, LoadedValues loaded, WriteBatch rows) {
    var changes = store.apply(plan.mutations(), batch.givenRevisions(), loaded, rows);
    // Refused changes raise the revision, too: readers wait for it.
    shard.store().raise(batch.revision(), rows);
    storeResults(batch, changes, rows);
    journal.record(changes, batch.changes()::get, rows);
    for (var entry : batch.membership()) {
      var envelope = entry.envelope();
      if (envelope != null && envelope.command() instanceof Command.Recover) {
        journal.recover(envelope, rows);
      }
    }
    store.addObserverRows(changes, rows);
    var settlements = new ArrayList<Runnable>();
    for (var entry : batch.membership()) {
      boolean keyed = shard.tables().hasFinalizedKeys();
      var refusal = entry.apply(shard.tables(), rows);
      if (!keyed && shard.tables().hasFinalizedKeys() && hasHadWrites()) {
        shard.transactions().results().markClusterGap(batch.end().index(), rows);
      }
      var envelope = entry.envelope();
      if (envelope != null) {
        settlements.add(() -> listener.settled(envelope.request(), refusal));
      }
    }
    return Result.of(
        changes,
        changes.addsData(),
        () -> {
          respond(batch, plan, changes);
          settlements.forEach(Runnable::run);
          batch.maintenance().forEach(request -> listener.settled(request, null));
          if (!batch.membership().isEmpty()) {
            listener.membersChanged();
          }
        });
  }

  private void storeResults(ApplyBatch.Changes batch, AppliedChanges changes, WriteBatch rows) {
    for (int i = 0; i < changes.outcomes().size() && !batch.keyIndexes().isEmpty(); i++) {
      var key = batch.changes().get(i).key();
      if (key != null && changes.outcomes().get(i) instanceof Outcome.Done(var result)) {
        long index = Objects.requireNonNull(batch.keyIndexes().get(key));
        shard.transactions().results().add(key, result, index, rows);
      }
    }
  }

  /// False for a new cluster. No member of it can have ignored the key of a write.
  private boolean hasHadWrites() {
    return shard.store().revision() > 1 || shard.tables().shardMap().version() > 0;
  }

  private void respond(ApplyBatch.Changes batch, Plan plan, AppliedChanges changes) {
    for (int i = 0; i < batch.changes().size(); i++) {
      var request = batch.changes().get(i).request();
      var outcome = changes.outcomes().get(i);
      if (plan.unanswered().get(i) && outcome instanceof Outcome.Done) {
        outcome = new Outcome.Unanswered();
      }
      LeaseTimes.track(shard.lessor(), changes.mutations().get(i), outcome);
      if (plan.deleted() == null) {
        listener.applied(request, outcome);
      } else {
        plan.deleted().answer(env, request, outcome, listener);
      }
    }
    for (var refusal : batch.refused()) {
      listener.applied(refusal.request(), new Outcome.Rejected(refusal.reason()));
    }
  }
}
