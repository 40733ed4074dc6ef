package io.concordkv.txn;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The leader of a model shard in one term, with its copy of the replicated state.
final class ModelLeader implements TransactionState {
  private static final long TICK = 10 * ModelRun.MILLIS;

  private final ModelRun run;
  private final ModelShard shard;
  private final long term;
  private final ShardTransactions transactions;

  // The replicated state.
  private final TreeMap<Integer, Integer> versions = new TreeMap<>();
  private final TreeMap<Integer, Long> modified = new TreeMap<>();
  private final LinkedHashMap<TransactionId, TransactionPart> intents = new LinkedHashMap<>();
  private final LinkedHashMap<TransactionId, List<Long>> records = new LinkedHashMap<>();
  private final LinkedHashMap<Bytes, StepResult> outcomes = new LinkedHashMap<>();
  private long revision;
  private long applied;
  private long appliedTerm;

  private final ArrayDeque<Proposal> proposed = new ArrayDeque<>();
  private final LinkedHashMap<TransactionId, Consumer<AttemptResult>> gateways =
      new LinkedHashMap<>();
  private long lastCommit;
  private boolean leads = true;

  private record Proposal(ModelEntry entry, Consumer<StepResult> done) {}

  /// @param known the entries that the leader knows as committed
  /// @param tail the other entries in its log
  ModelLeader(
      ModelRun run, ModelShard shard, long term, List<ModelEntry> known, List<ModelEntry> tail) {
    this.run = run;
    this.shard = shard;
    this.term = term;
    transactions = new ShardTransactions(shard.id(), term, this, DeadlockRule.PREVENT);
    known.forEach(this::apply);
    lastCommit = run.nanos;
    tail.forEach(entry -> propose(entry, _ -> {}));
    propose(ModelEntry.begin(term), _ -> {});
    run.after(TICK, this::tick);
  }

  private boolean isCurrent() {
    return shard.leader().equals(this);
  }

  /// Whether the node believes that it leads.
  boolean leads() {
    return leads;
  }

  int version(int key) {
    return versions.getOrDefault(key, 0);
  }

  long modified(int key) {
    return modified.getOrDefault(key, 0L);
  }

  long revision() {
    return revision;
  }

  List<ModelEntry> uncommitted() {
    return proposed.stream().map(Proposal::entry).filter(entry -> !entry.committed).toList();
  }

  // ---- the log

  private void propose(ModelEntry entry, Consumer<StepResult> done) {
    proposed.add(new Proposal(entry, done));
    long quorum =
        List.of(500_000L, ModelRun.MILLIS, 2 * ModelRun.MILLIS).get(run.random.nextInt(3));
    long delay = run.random.nextInt(200) == 0 ? 50 * ModelRun.MILLIS : quorum;
    lastCommit = Math.max(run.nanos + delay, lastCommit);
    run.at(lastCommit, () -> commit(entry));
  }

  private void commit(ModelEntry entry) {
    if (!isCurrent() || proposed.isEmpty() || !proposed.element().entry.equals(entry)) {
      return;
    }
    var result = apply(entry);
    if (!entry.committed) {
      entry.committed = true;
      shard.log.add(entry);
    }
    proposed.remove().done.accept(result);
    perform();
  }

  private StepResult apply(ModelEntry entry) {
    applied++;
    if (entry.term > 0) {
      appliedTerm = entry.term;
      return new StepResult.Done(revision);
    }
    return entry.put < 0 ? applyStep(entry) : applyPut(entry);
  }

  private StepResult applyPut(ModelEntry entry) {
    var holder = holder(entry.put, true);
    if (holder != null && !run.breaks(BrokenRule.NO_CHECK_AT_APPLY)) {
      return new StepResult.Locked(holder);
    }
    if (!entry.committed) {
      run.fact(ModelRun.Kind.PUT, new TreeMap<>(), List.of(), List.of(entry.put));
    }
    return write(List.of(entry.put));
  }

  private StepResult applyStep(ModelEntry entry) {
    return switch (entry.step) {
      case TransactionEntry.Resolve(var id, var committed, _) -> {
        var part = intents.remove(id);
        yield write(part != null && committed ? writes(part) : List.of());
      }
      case TransactionEntry.Forget forget -> {
        forget.transactions().forEach(records::remove);
        yield new StepResult.Done(revision);
      }
      case TransactionEntry.Prepare(var id, _, var part) -> {
        var refused = refusal(id, part, entry);
        if (refused == null) {
          intents.put(id, part);
        }
        yield refused == null ? new StepResult.Done(revision) : refused;
      }
      case TransactionEntry.Decide decide -> decide(decide, entry);
    };
  }

  private StepResult decide(TransactionEntry.Decide decide, ModelEntry entry) {
    var key = decide.idempotencyKey();
    var earlier = outcomes.get(key);
    if (earlier != null && !run.breaks(BrokenRule.NO_IDEMPOTENCY_CHECK)) {
      return earlier;
    }
    if (decide.abort()) {
      outcomes.put(key, new StepResult.Failed(-1));
      return new StepResult.Failed(-1);
    }
    var refused = refusal(decide.transaction(), decide.part(), entry);
    if (refused != null) {
      if (refused instanceof StepResult.Failed && decide.resent()) {
        outcomes.put(key, new StepResult.Failed(-1));
      }
      return refused;
    }
    if (!entry.committed) {
      run.committed(key);
    }
    outcomes.put(key, new StepResult.CommittedEarlier());
    if (!decide.participants().isEmpty()) {
      records.put(decide.transaction(), decide.participants());
    }
    return write(writes(decide.part()));
  }

  private @Nullable StepResult refusal(TransactionId id, TransactionPart part, ModelEntry entry) {
    var holder = holder(id::equals, part.content());
    if (holder != null) {
      return new StepResult.Locked(holder);
    }
    var keys = part.content().compares().stream().map(each -> ModelCommit.key(each.span().key()));
    var wrong = keys.filter(key -> !ModelCommit.holds(versions, key)).toList();
    if (wrong.isEmpty()) {
      return null;
    }
    if (!entry.committed) {
      run.fact(ModelRun.Kind.FAILURE, new TreeMap<>(), wrong, List.of());
    }
    return new StepResult.Failed(0);
  }

  private StepResult write(List<Integer> keys) {
    if (!keys.isEmpty()) {
      revision++;
    }
    for (int key : keys) {
      versions.merge(key, 1, Integer::sum);
      modified.put(key, revision);
    }
    return new StepResult.Done(revision);
  }

  private static List<Integer> writes(TransactionPart part) {
    return part.content().success().stream()
        .map(write -> ModelCommit.key(((Operation.Put) write).key()))
        .toList();
  }

  // ---- the replicated state

  @Override
  public long appliedTerm() {
    return run.breaks(BrokenRule.EARLY_STATUS_REPLY) ? term : appliedTerm;
  }

  @Override
  public long appliedIndex() {
    return applied;
  }

  @Override
  public @Nullable TransactionId holder(
      Predicate<TransactionId> ignored, Operation.GuardedCommit part) {
    var wanted = locks(part);
    for (var intent : intents.entrySet()) {
      if (!ignored.test(intent.getKey()) && locks(intent.getValue().content()).excludes(wanted)) {
        return intent.getKey();
      }
    }
    return null;
  }

  private PartLocks locks(Operation.GuardedCommit part) {
    var locks = PartLocks.of(part);
    return run.breaks(BrokenRule.NO_SHARED_INTENTS)
        ? new PartLocks(List.of(), locks.exclusive())
        : locks;
  }

  /// The intent that excludes a plain write or read of the key.
  private @Nullable TransactionId holder(int key, boolean write) {
    for (var intent : intents.entrySet()) {
      var part = intent.getValue();
      boolean compared =
          !run.breaks(BrokenRule.NO_SHARED_INTENTS)
              && part.content().compares().stream()
                  .anyMatch(each -> ModelCommit.key(each.span().key()) == key);
      if (writes(part).contains(key) || (write && compared)) {
        return intent.getKey();
      }
    }
    return null;
  }

  @Override
  public long excludedChanges() {
    return 0;
  }

  @Override
  public boolean hasIntent(TransactionId transaction) {
    return intents.containsKey(transaction);
  }

  /// The model has no locks before a commit.
  @Override
  public @Nullable TransactionRank rank(TransactionId transaction) {
    return null;
  }

  @Override
  public Collection<TransactionId> intents() {
    return new ArrayList<>(intents.keySet());
  }

  @Override
  public Collection<TransactionId> records() {
    return new ArrayList<>(records.keySet());
  }

  @Override
  public @Nullable List<Long> participants(TransactionId transaction) {
    return records.get(transaction);
  }

  @Override
  public long revision(TransactionId transaction) {
    return 0;
  }

  @Override
  public boolean hasOutcomes() {
    return !outcomes.isEmpty();
  }

  // ---- requests

  /// Writes a key. `locked` runs if an intent prevented it.
  void put(int key, Runnable locked) {
    var holder = holder(key, true);
    if (holder == null) {
      propose(
          ModelEntry.put(key),
          result -> {
            if (result instanceof StepResult.Locked) {
              locked.run();
            }
          });
    } else {
      transactions.blocks(holder, run.nanos);
      locked.run();
    }
  }

  /// Whether a linearizable read of the key must wait. A quorum has confirmed the leader.
  boolean excludesRead(int key) {
    var holder = holder(key, false);
    if (holder != null) {
      transactions.blocks(holder, run.nanos);
    }
    return holder != null;
  }

  boolean canRead() {
    return isCurrent() && appliedTerm == term;
  }

  // ---- transactions

  void begin(CommitAttempt attempt, Consumer<AttemptResult> gateway) {
    var id = transactions.begin(attempt, run.nanos);
    gateways.put(id, gateway);
    perform();
    if (run.breaks(BrokenRule.TIMEOUT_WHILE_DECIDING)) {
      run.after((attempt.waits() ? 300 : 80) * ModelRun.MILLIS, () -> timeout(id, attempt));
    }
    if (!run.rests() && run.random.nextInt(25) == 0) {
      run.after(run.between(0, 10 * ModelRun.MILLIS), this::crash);
    }
  }

  /// Ends this leader in the middle of a transaction.
  private void crash() {
    if (isCurrent() && !run.rests()) {
      shard.changeLeader();
    }
  }

  private void timeout(TransactionId id, CommitAttempt attempt) {
    var gateway = gateways.remove(id);
    if (gateway != null) {
      run.send(() -> gateway.accept(new AttemptResult.Again()));
      for (var part : attempt.others()) {
        deliver(part.shard(), new TransactionMessage.Resolve(id, false));
      }
    }
  }

  private void receive(TransactionMessage message) {
    if (!leads) {
      return;
    }
    if (run.breaks(BrokenRule.UNLOGGED_CONFIRMATION)
        && message instanceof TransactionMessage.Resolve(var id, var committed, _)
        && committed
        && !intents.containsKey(id)) {
      deliver(id.shard(), new TransactionMessage.Resolved(id, shard.id()));
      return;
    }
    transactions.receive(message, run.nanos);
    perform();
  }

  private void deliver(long to, TransactionMessage message) {
    var receiver = run.shards.get((int) to - 1);
    run.send(() -> receiver.addressed().receive(message));
  }

  private void perform() {
    for (var outputs = transactions.outputs();
        !outputs.isEmpty();
        outputs = transactions.outputs()) {
      outputs.forEach(this::perform);
    }
  }

  private void perform(TransactionOutput output) {
    switch (output) {
      case TransactionOutput.Send(var to, var message) -> deliver(to, message);
      case TransactionOutput.Propose(var entry) ->
          propose(ModelEntry.step(entry), result -> applied(entry, result));
      case TransactionOutput.Answer(var id, var result) -> {
        var gateway = gateways.remove(id);
        if (gateway != null) {
          run.send(() -> gateway.accept(result));
        }
      }
      case TransactionOutput.AnswerLock _,
          TransactionOutput.SendProbe _,
          TransactionOutput.AbortLock _ -> {}
    }
  }

  private void applied(TransactionEntry entry, StepResult result) {
    transactions.applied(entry, result, run.nanos);
    if (run.breaks(BrokenRule.EARLY_FORGET)
        && entry instanceof TransactionEntry.Decide decide
        && result instanceof StepResult.Done) {
      var forget = new TransactionEntry.Forget(List.of(decide.transaction()), 0);
      run.after(4 * ModelRun.MILLIS, () -> propose(ModelEntry.step(forget), _ -> {}));
    }
  }

  private void tick() {
    if (leads) {
      transactions.time(run.nanos);
      perform();
      run.after(TICK, this::tick);
    }
  }

  /// The node learns that it no longer leads.
  void end() {
    if (leads) {
      leads = false;
      for (var proposal : List.copyOf(proposed)) {
        proposal.done.accept(new StepResult.Unknown());
      }
      proposed.clear();
      transactions.end();
      perform();
    }
  }
}
