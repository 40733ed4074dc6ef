package io.concordkv.node.intent;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.InvariantError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.CommitObstacle;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.store.ChangeOnly;
import io.concordkv.mvcc.store.LoadedValues;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.CommitKey;
import io.concordkv.node.command.WriteId;
import io.concordkv.raft.LogPosition;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import io.concordkv.txn.TransactionState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The part of a shard's state that belongs to transactions over several shards.
///
/// A shard has one of two roles in a transaction. In the shard of the coordinator, [Command.Decide]
/// checks and applies its part in one step. In every other shard, [Command.Prepare] checks the
/// part, locks its keys and stores it as an intent. [Command.Resolve] then applies or discards it.
///
/// The first matching row decides about a step:
///
/// | step | condition | result |
/// |---|---|---|
/// | prepare, decide | a split has paused the transactions of the shard | `Moved` |
/// | decide | it stores one of the [KeptRecords] | `Done`, despite any alarm |
/// | decide | the idempotency key is known from another request | `Refused` |
/// | decide | the idempotency key is known | `CommittedEarlier` or `Failed` |
/// | decide | another commit has had its chosen key | `CommittedEarlier` or `Refused` |
/// | decide | a participant has failed | `Failed`, and the outcome is stored |
/// | prepare, decide | the user, an alarm or a limit forbids the part | `Refused` |
/// | prepare, decide | an intent of another transaction excludes it | `Locked` |
/// | prepare, decide | a condition is false, or a lease or key is missing | `Failed`, `Refused` |
/// | prepare | | `Done`: the intent is stored |
/// | decide | | `Done`: the writes, the outcome and perhaps a record are stored |
/// | resolve, forget | | `Done`, even if there is nothing to do |
///
/// A successful step first turns each [Addition] into a put. The key stays locked until that put is
/// applied, so the sum stays right.
///
/// A refused or failed decision about a resent commit stores its outcome: otherwise an earlier
/// attempt could commit after the client has learned of the failure.
///
/// In an ordered shard, the envelope of a step has its revision. A transaction writes at the
/// revision of its decision in all shards, so a participant may write below its own revision.
///
/// [#refusal] tells which other changes the intents exclude.
///
/// Invariants:
/// - No change affects the conditions, writes and leases of an intent before its end. So applying
///   it fails only in a malformed copy. The caller checks the outcome.
/// - A step depends only on the log and the state, so all replicas decide alike.
public final class StoredTransactions implements TransactionState {
  private final MvccStore store;
  private final Function<Mutation, @Nullable ErrorCode> alarms;
  private final OperationRules rules;
  private final Supplier<LogPosition> applied;
  private final List<Runnable> releaseObservers = new ArrayList<>();
  private final LinkedHashSet<Runnable> releaseTasks = new LinkedHashSet<>();

  private final ReadBarriers barriers;
  private final Predicate<Boolean> paused;
  private final OutcomeWindow window = new OutcomeWindow();

  /// The intents, records and outcomes. A snapshot replaces them.
  private TransactionTables tables;

  /// The number of changes that a lock has refused.
  private long excludedChanges;

  /// Whether locks have ended since the observers were told.
  private boolean released;

  /// @param alarms returns the reason why an active alarm forbids a change
  /// @param applied returns the position of the last applied entry
  /// @param paused whether a split refuses to prepare and decide. Its argument tells whether the
  ///   step only stores one of the [KeptRecords]
  /// @param barriers the way to the leader for reads that wait for pending writes
  public StoredTransactions(
      MvccStore store,
      Function<Mutation, @Nullable ErrorCode> alarms,
      OperationRules rules,
      Supplier<LogPosition> applied,
      Predicate<Boolean> paused,
      ReadBarriers barriers) {
    this.paused = paused;
    this.barriers = barriers;
    this.store = store;
    this.alarms = alarms;
    this.rules = rules;
    this.applied = applied;
    tables = new TransactionTables(store::leaseKeys);
  }

  /// Reads the content of `view`, which it closes. Run the supplier on a worker, since it blocks,
  /// and its result on the loop.
  public Supplier<Runnable> load(View view) {
    return () -> {
      try (view) {
        var read = TransactionTables.read(view, store::leaseKeys);
        return () -> {
          tables = read;
          limitResolved();
          released = true;
        };
      }
    };
  }

  private void limitResolved() {
    store.limitResolved(tables.locks().beforeLateWrites());
  }

  /// Tells the leader that a request waits here for the end of an intent, so that it does not
  /// postpone the outcomes of transactions.
  public void hasten() {
    barriers.request(0, 0, List.of());
  }

  /// The way to the leader for reads that wait here.
  public ReadBarriers barriers() {
    return barriers;
  }

  /// Runs `observer` whenever locks have ended, before the next entry is applied.
  public void observeReleases(Runnable observer) {
    releaseObservers.add(observer);
  }

  /// Runs `task` once, when locks have ended next. [#cancel] ends the wait.
  public void onNextRelease(Runnable task) {
    releaseTasks.add(task);
  }

  public void cancel(Runnable task) {
    releaseTasks.remove(task);
  }

  /// Tells the observers. Called when the engine has the changes of the last step.
  public void tellReleases() {
    if (released) {
      released = false;
      releaseObservers.forEach(Runnable::run);
      var tasks = List.copyOf(releaseTasks);
      releaseTasks.clear();
      tasks.forEach(Runnable::run);
    }
  }

  /// Whether the state has rows of transactions.
  public boolean isUsed() {
    return !tables.isEmpty();
  }

  /// The reason why an intent excludes `change`, which is no step of a transaction. Returns null if
  /// no intent does. The sender may try again.
  public @Nullable ErrorCode refusal(Mutation change) {
    if (tables.holder(IntentLocks.NONE, change) == null) {
      return null;
    }
    excludedChanges++;
    return ErrorCode.LOCK_TIMEOUT;
  }

  /// Whether no other shard waits for this one in a transaction.
  public boolean isDrained() {
    return !tables.hasIntents() && tables.records().isEmpty();
  }

  /// Adds an outcome or a kept record of the shard that was split, with the log entry `index`.
  public void inherit(Bytes key, Bytes value, long index, WriteBatch batch) {
    tables.inherit(key, value, index, batch);
  }

  /// Whether the commit with this key took effect, or null if its outcome is unknown.
  public @Nullable Boolean outcome(Bytes idempotencyKey) {
    return tables.outcomes.find(idempotencyKey);
  }

  /// The result of the single add with this key, or null if it is unknown.
  public @Nullable Long sum(Bytes idempotencyKey) {
    var sum = tables.outcomes.sum(idempotencyKey);
    var claim = sum == null ? CommitKey.of(idempotencyKey).claim() : null;
    var earlier = claim == null ? null : tables.results.find(claim.id());
    return earlier == null || earlier.details().length() != Long.BYTES
        ? sum
        : Long.valueOf(new ByteReader(earlier.details()).u64());
  }

  /// The result of the block that has committed with the chosen key in this key, or empty if there
  /// is none.
  public Bytes blockResult(Bytes idempotencyKey) {
    var claim = CommitKey.of(idempotencyKey).claim();
    var earlier = claim == null ? null : tables.results.find(claim.id());
    return earlier == null || earlier.details().length() <= Long.BYTES
        ? Bytes.EMPTY
        : earlier.details().slice(Long.BYTES);
  }

  /// Whether another request has used this key.
  public boolean isReused(Bytes idempotencyKey) {
    return tables.outcomes.isReused(CommitKey.of(idempotencyKey));
  }

  /// The outcomes of commits. A snapshot or a base replaces this object.
  public StoredOutcomes outcomes() {
    return tables.outcomes;
  }

  /// The results of keyed writes. A snapshot or a base replaces this object.
  public WriteResults results() {
    return tables.results;
  }

  /// Whether the shard may have dropped idempotency keys before their expiry, or soon will.
  public boolean dropsOutcomes() {
    return tables.outcomes.ofFirstRequests.size() > OutcomeWindow.NEARLY_FULL;
  }

  /// The minimum age of the dropped idempotency keys. Requires [#dropsOutcomes].
  public long outcomeWindowNanos(long nowNanos) {
    return window.nanos(tables.outcomes.ofFirstRequests, nowNanos);
  }

  /// Notes the age of the idempotency keys. Call it several times a second, on every replica.
  public void sampleOutcomes(long nowNanos) {
    window.sample(tables.outcomes.ofFirstRequests, appliedIndex(), nowNanos);
  }

  /// Whether any key is locked.
  public boolean hasIntents() {
    return tables.hasIntents();
  }

  /// The approximate size of the intents and outcomes in memory.
  public long memoryBytes() {
    return tables.memoryBytes();
  }

  /// A transaction whose pending writes a linearizable read must wait for, or null if there is
  /// none.
  public @Nullable TransactionId reader(RangeQuery query) {
    return tables.hasIntents() ? tables.locks().reader(IntentLocks.NONE, query) : null;
  }

  /// The newest revision at which no key of `span` has a pending write. It is [Long#MAX_VALUE] if
  /// that holds for all revisions.
  public long beforeLateWrites(Span span) {
    return tables.hasIntents() ? tables.locks().beforeLateWrites(span) : Long.MAX_VALUE;
  }

  /// Whether a step has a revision with which it cannot be applied.
  public boolean isOutOfOrder(CommandEnvelope envelope) {
    long revision = envelope.mainRevision();
    if (envelope.command() instanceof Command.Resolve(var transaction, var committed)) {
      var intent = tables.intent(transaction);
      return committed && intent != null && intent.revision() > 0 && revision <= intent.revision();
    }
    return revision > 0 && revision <= store.revision();
  }

  /// A transaction whose intent excludes `change`, or null if there is none.
  public @Nullable TransactionId holder(Mutation change) {
    return tables.holder(IntentLocks.NONE, change);
  }

  /// The results that [#plan] looks up for `step`, after [WriteResults#prefetch].
  public static List<WriteId> resultIds(Command.TransactionStep step) {
    var claim =
        step instanceof Command.Decide decide
            ? CommitKey.of(decide.idempotencyKey()).claim()
            : null;
    return claim == null ? List.of() : List.of(claim.id());
  }

  /// Decides about a step as far as that is possible without stored values.
  public StepPlan plan(CommandEnvelope envelope) {
    return switch (envelope.command()) {
      case Command.Prepare prepare -> {
        boolean repeated = tables.intent(prepare.transaction()) != null;
        var known = repeated ? done() : early(envelope, prepare.part());
        yield plan(envelope, known, prepare.part());
      }
      case Command.Decide decide -> plan(envelope, early(envelope, decide), decide.part());
      case Command.Resolve(var transaction, var committed) -> {
        var intent = tables.intent(transaction);
        yield intent == null || !committed
            ? new StepPlan(envelope, null, List.of())
            : plan(envelope, null, writes(intent.part()));
      }
      default -> new StepPlan(envelope, null, List.of());
    };
  }

  /// Plans a step that the source of this copy has accepted.
  public StepPlan planReplay(CommandEnvelope envelope) {
    return switch (envelope.command()) {
      case Command.Prepare prepare ->
          plan(envelope, hasIntent(prepare.transaction()) ? done() : null, prepare.part());
      case Command.Decide decide ->
          plan(envelope, decide.abort() ? new StepResult.Failed(-1) : null, decide.part());
      default -> plan(envelope);
    };
  }

  /// Deletes all transaction records and their copies.
  public void removeRecords(WriteBatch batch) {
    List.copyOf(records()).forEach(id -> tables.removeRecord(id, batch));
    List.copyOf(copies()).forEach(id -> tables.removeRecord(id, batch));
  }

  private static StepPlan plan(
      CommandEnvelope envelope, @Nullable StepResult known, Operation.GuardedCommit part) {
    return new StepPlan(envelope, known, known == null ? List.of(ChangeOnly.of(part)) : List.of());
  }

  private @Nullable StepResult early(CommandEnvelope envelope, Command.Decide decide) {
    if (envelope.shardEpoch() != 0 || paused.test(KeptRecords.isKept(decide.participants()))) {
      return new StepResult.Moved();
    }
    if (KeptRecords.isKept(decide.participants())) {
      return null;
    }
    var known = known(decide.idempotencyKey());
    if (known == null) {
      known = claimed(CommitKey.of(decide.idempotencyKey()), envelope.by(), decide.part());
    }
    if (known != null) {
      return known;
    }
    return decide.abort() ? new StepResult.Failed(-1) : early(envelope, decide.part());
  }

  /// The result of an earlier request with this key, or null if there was none.
  private @Nullable StepResult known(Bytes idempotencyKey) {
    var outcome = tables.outcomes.find(idempotencyKey);
    if (outcome == null) {
      return null;
    } else if (isReused(idempotencyKey)) {
      return new StepResult.Refused(ErrorCode.IDEMPOTENCY_KEY_REUSED);
    }
    return outcome ? new StepResult.CommittedEarlier() : new StepResult.Failed(-1);
  }

  /// The result of a commit after another one with its chosen key, or null if there was none.
  private @Nullable StepResult claimed(CommitKey key, Principal by, Operation.GuardedCommit part) {
    var claim = key.claim();
    var earlier = claim == null ? null : tables.results.find(claim.id());
    if (earlier == null) {
      return null;
    }
    var forbidden = rules.enabled() ? rules.refusal(by, part) : null;
    if (forbidden != null) {
      return new StepResult.Refused(forbidden);
    } else if (earlier.fingerprint() != key.fingerprint()) {
      return new StepResult.Refused(ErrorCode.IDEMPOTENCY_KEY_REUSED);
    }
    return key.fingerprint() == CommitKey.BLOCK
        ? new StepResult.Refused(ErrorCode.ALREADY_COMMITTED)
        : new StepResult.CommittedEarlier();
  }

  private @Nullable StepResult early(CommandEnvelope envelope, Operation.GuardedCommit part) {
    if (envelope.shardEpoch() != 0 || paused.test(false)) {
      return new StepResult.Moved();
    }
    var refused = refusal(envelope.by(), part);
    if (refused != null) {
      return new StepResult.Refused(refused);
    }
    // A transaction has one part in a shard, so any intent belongs to another one.
    var holder = tables.holder(IntentLocks.NONE, part);
    return holder == null ? null : new StepResult.Locked(holder);
  }

  /// The reason why `by` must not write or lock the keys of `part`: a permission, an alarm or a
  /// limit. Returns null if there is none.
  public @Nullable ErrorCode refusal(Principal by, Operation.GuardedCommit part) {
    var refused = rules.enabled() ? rules.refusal(by, part) : null;
    if (refused == null) {
      refused = alarms.apply(part);
    }
    return refused == null ? TransactionLimits.refusal(part, store) : refused;
  }

  /// Applies a planned step. Nothing else was applied in between. The caller writes `batch` to the
  /// engine before it calls any other method.
  ///
  /// @param index the log index of the step
  public AppliedStep apply(StepPlan plan, long index, LoadedValues loaded, WriteBatch batch) {
    long revision = plan.envelope().mainRevision();
    var applied = apply(plan, index, revision, loaded, batch);
    store.raise(revision, batch);
    limitResolved();
    return applied;
  }

  private AppliedStep apply(
      StepPlan plan, long index, long revision, LoadedValues loaded, WriteBatch batch) {
    return switch (plan.envelope().command()) {
      case Command.Prepare prepare -> prepare(prepare, revision, plan.result(), loaded, batch);
      case Command.Decide decide -> decide(decide, revision, plan.result(), index, loaded, batch);
      case Command.Resolve(var transaction, var committed) -> {
        var intent = tables.intent(transaction);
        if (intent == null) {
          yield unchanged(done());
        }
        tables.remove(intent, batch);
        released = true;
        yield committed ? write(intent.part(), revision, loaded, batch) : unchanged(done());
      }
      case Command.Forget(var transactions, var keysUpTo) -> {
        transactions.forEach(transaction -> tables.removeRecord(transaction, batch));
        tables.outcomes.removeUpTo(keysUpTo, batch);
        yield unchanged(done());
      }
      default -> throw new InvariantError("the command is no step of a transaction");
    };
  }

  private AppliedStep prepare(
      Command.Prepare prepare,
      long revision,
      @Nullable StepResult known,
      LoadedValues loaded,
      WriteBatch batch) {
    var result = known == null ? obstacle(prepare.part(), loaded) : known;
    if (result != null) {
      return unchanged(result);
    }
    var part = store.withSums(prepare.part(), loaded);
    var row = TransactionKeys.encode(prepare.rank(), part, revision);
    var intent = new Intent(prepare.transaction(), prepare.rank(), part, revision, row.length());
    return unchanged(
            tables.add(intent, row, batch)
                ? done()
                : new StepResult.Refused(ErrorCode.TOO_MANY_INTENTS))
        .as(new Command.Prepare(prepare.transaction(), prepare.rank(), part));
  }

  private AppliedStep decide(
      Command.Decide decide,
      long revision,
      @Nullable StepResult known,
      long index,
      LoadedValues loaded,
      WriteBatch batch) {
    var result = known == null ? obstacle(decide.part(), loaded) : known;
    var key = decide.idempotencyKey();
    if (result == null) {
      var part = store.withSums(decide.part(), loaded);
      var sum =
          mayBeSingleAdd(decide) && part.success().getFirst() instanceof Operation.Put put
              ? Addition.parse(put.value())
              : null;
      tables.outcomes.add(key, decide.keptApart(), index, true, sum, batch);
      addClaim(CommitKey.of(key), index, sum, batch);
      if (!decide.participants().isEmpty()) {
        tables.addRecord(
            decide.transaction(), new DecisionRecord(decide.participants(), revision), batch);
      }
      return write(part, revision, loaded, batch).as(decide.withPart(part));
    }
    boolean failed = result instanceof StepResult.Failed || result instanceof StepResult.Refused;
    // An abort with a chosen key has only looked that key up.
    boolean excludes = decide.resent() || (decide.abort() && CommitKey.of(key).claim() == null);
    if (failed && excludes && tables.outcomes.find(key) == null) {
      tables.outcomes.add(key, decide.keptApart(), index, false, null, batch);
    }
    return unchanged(result);
  }

  /// A journal has an add as the put of its sum. Decisions stored by format 12 or earlier record no
  /// sum for a put, so only those with an extended key count.
  private static boolean mayBeSingleAdd(Command.Decide decide) {
    var part = decide.part();
    return decide.participants().isEmpty()
        && (Addition.isAlone(part.compares(), part.success())
            || (CommitKey.isExtended(decide.idempotencyKey())
                && part.compares().isEmpty()
                && part.success().size() == 1));
  }

  private void addClaim(CommitKey key, long index, @Nullable Long sum, WriteBatch batch) {
    var claim = key.claim();
    if (claim != null && claim.writes()) {
      var details =
          sum == null && claim.result().isEmpty()
              ? Bytes.EMPTY
              : new ByteWriter().u64(sum == null ? 0 : sum).raw(claim.result()).finish();
      var result = new WriteResult(index, false, 0, key.fingerprint(), 0, details);
      tables.results.add(claim.id(), result, batch);
    }
  }

  private @Nullable StepResult obstacle(Operation.GuardedCommit part, LoadedValues loaded) {
    return switch (store.obstacle(part, loaded)) {
      case null -> null;
      case CommitObstacle.FalseCondition(var condition) -> new StepResult.Failed(condition);
      case CommitObstacle.Failure(var code) -> new StepResult.Refused(code);
    };
  }

  /// Applies the writes of a part at `revision`, or at the next one if that is 0.
  private AppliedStep write(
      Operation.GuardedCommit part, long revision, LoadedValues loaded, WriteBatch batch) {
    var writes = List.of(ChangeOnly.of(writes(part)));
    var given = revision == 0 ? List.<Long>of() : List.of(revision);
    var changes = store.apply(writes, given, loaded, batch, _ -> {});
    return new AppliedStep(done(), changes, writes, null);
  }

  private static Operation.GuardedCommit writes(Operation.GuardedCommit part) {
    return new Operation.GuardedCommit(List.of(), part.success(), List.of());
  }

  private StepResult done() {
    return new StepResult.Done(store.revision());
  }

  private static AppliedStep unchanged(StepResult result) {
    return new AppliedStep(result, new MvccStore.Applied(List.of(), List.of()), List.of(), null);
  }

  @Override
  public long appliedTerm() {
    return applied.get().term();
  }

  @Override
  public long appliedIndex() {
    return applied.get().index();
  }

  @Override
  public @Nullable TransactionId holder(
      Predicate<TransactionId> ignored, Operation.GuardedCommit part) {
    return tables.holder(ignored, part);
  }

  @Override
  public long excludedChanges() {
    return excludedChanges;
  }

  @Override
  public boolean hasIntent(TransactionId transaction) {
    return tables.intent(transaction) != null;
  }

  @Override
  public @Nullable TransactionRank rank(TransactionId transaction) {
    var intent = tables.intent(transaction);
    return intent == null ? null : intent.rank();
  }

  /// The intent of a transaction; null if there is none.
  public @Nullable Intent intent(TransactionId transaction) {
    return tables.intent(transaction);
  }

  @Override
  public Collection<TransactionId> intents() {
    return tables.intents();
  }

  @Override
  public Collection<TransactionId> records() {
    return tables.records();
  }

  /// The committed transactions of other coordinators whose records this shard has copied.
  public Set<TransactionId> copies() {
    return tables.copies();
  }

  /// The version of the shard map that a leader needs for work on transactions, or 0 if any version
  /// suffices.
  public long fence() {
    return tables.fence();
  }

  @Override
  public @Nullable List<Long> participants(TransactionId transaction) {
    var record = tables.record(transaction);
    return record == null ? null : record.participants();
  }

  @Override
  public long revision(TransactionId transaction) {
    var record = tables.record(transaction);
    return record == null ? 0 : record.revision();
  }

  @Override
  public boolean hasOutcomes() {
    return !tables.outcomes.isEmpty();
  }
}
