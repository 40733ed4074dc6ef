package io.concordkv.txn;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The leader of a shard whose entries are applied when the test says so.
final class LockedShard implements TransactionState {
  static final long MILLIS = 1_000_000;
  static final long GATEWAY = 7;

  final ShardTransactions transactions;
  final TreeMap<Long, LockAnswer> answers = new TreeMap<>();
  final List<TransactionEntry> proposed = new ArrayList<>();
  final List<TransactionOutput> messages = new ArrayList<>();
  private final LinkedHashMap<TransactionId, TransactionPart> intents = new LinkedHashMap<>();
  private final LinkedHashMap<TransactionId, TransactionRank> ranks = new LinkedHashMap<>();
  private final long id;
  private long numbers;
  long nanos;
  long applied = 1;
  long appliedTerm = 1;
  long excludedChanges;
  boolean hasOutcomes;

  LockedShard(long id, DeadlockRule rule) {
    this.id = id;
    transactions = new ShardTransactions(id, 1, this, rule);
  }

  static TransactionRank rank(int age) {
    return rank(Priority.NORMAL, age);
  }

  static TransactionRank rank(Priority priority, int age) {
    return new TransactionRank(priority, age, GATEWAY, age);
  }

  private TransactionPart part(boolean exclusive, String... keys) {
    var spans = Stream.of(keys).map(key -> Span.of(Bytes.of(key))).toList();
    var compares =
        spans.stream()
            .map(span ->
                new Compare(span, Compare.Target.VERSION, Compare.Result.ANY, 0, Bytes.EMPTY))
            .toList();
    var deletes = spans.stream().map(span -> (Operation) new Operation.DeleteRange(span, false));
    var content =
        new Operation.GuardedCommit(
            exclusive ? List.of() : compares, exclusive ? deletes.toList() : List.of(), List.of());
    return new TransactionPart(id, content, "", 0);
  }

  /// Requests exclusive locks for up to 1 s.
  ///
  /// @return the number of the response
  long lock(TransactionRank rank, boolean holdsOthers, String... keys) {
    return request(rank, holdsOthers, part(true, keys));
  }

  long lockShared(TransactionRank rank, String... keys) {
    return request(rank, false, part(false, keys));
  }

  private long request(TransactionRank rank, boolean holdsOthers, TransactionPart part) {
    long number = ++numbers;
    transactions.lock(new InteractiveLock(GATEWAY, number, rank, holdsOthers, 1000, part), nanos);
    perform();
    return number;
  }

  void release(TransactionRank rank) {
    transactions.releaseLocks(rank, nanos);
    perform();
  }

  /// Asks for the vote about the deletion of `keys`.
  ///
  /// @param waitMillis 0: the transaction must not wait
  TransactionId prepare(TransactionRank rank, long waitMillis, String... keys) {
    var transaction = new TransactionId(99, 1, ++numbers);
    transactions.receive(
        new TransactionMessage.Prepare(transaction, rank, waitMillis, part(true, keys)), nanos);
    perform();
    return transaction;
  }

  boolean hasProposed(TransactionId transaction) {
    return proposed.stream()
        .anyMatch(entry ->
            entry instanceof TransactionEntry.Prepare prepare
                && prepare.transaction().equals(transaction));
  }

  /// Applies all proposed entries.
  void apply() {
    for (var entry : List.copyOf(proposed)) {
      proposed.remove(entry);
      applied++;
      if (entry instanceof TransactionEntry.Prepare(var transaction, var rank, var part)) {
        intents.put(transaction, part);
        ranks.put(transaction, rank);
      } else if (entry instanceof TransactionEntry.Resolve(var transaction, _, _)) {
        intents.remove(transaction);
      }
      transactions.applied(entry, new StepResult.Done(1), nanos);
      perform();
    }
  }

  /// Tells the shard that a transaction has committed.
  void commit(TransactionId transaction) {
    transactions.receive(new TransactionMessage.Resolve(transaction, true), nanos);
    perform();
  }

  /// Ends the intent of a transaction.
  void resolve(TransactionId transaction) {
    transactions.receive(new TransactionMessage.Resolve(transaction, false), nanos);
    perform();
    apply();
  }

  void pass(long millis) {
    nanos += millis * MILLIS;
    transactions.time(nanos);
    perform();
  }

  void perform() {
    for (var output : transactions.outputs()) {
      switch (output) {
        case TransactionOutput.Propose(var entry) -> proposed.add(entry);
        case TransactionOutput.AnswerLock(var request, var answer) ->
            answers.put(request.number(), answer);
        case TransactionOutput.Send _,
            TransactionOutput.Answer _,
            TransactionOutput.SendProbe _,
            TransactionOutput.AbortLock _ ->
            messages.add(output);
      }
    }
  }

  @Override
  public long appliedTerm() {
    return appliedTerm;
  }

  @Override
  public long appliedIndex() {
    return applied;
  }

  @Override
  public @Nullable TransactionId holder(
      Predicate<TransactionId> ignored, Operation.GuardedCommit part) {
    var wanted = PartLocks.of(part);
    return intents.entrySet().stream()
        .filter(intent -> !ignored.test(intent.getKey()))
        .filter(intent -> PartLocks.of(intent.getValue().content()).excludes(wanted))
        .map(intent -> intent.getKey())
        .findFirst()
        .orElse(null);
  }

  @Override
  public long excludedChanges() {
    return excludedChanges;
  }

  @Override
  public boolean hasIntent(TransactionId transaction) {
    return intents.containsKey(transaction);
  }

  @Override
  public @Nullable TransactionRank rank(TransactionId transaction) {
    return intents.containsKey(transaction) ? ranks.get(transaction) : null;
  }

  @Override
  public Collection<TransactionId> intents() {
    return List.copyOf(intents.keySet());
  }

  @Override
  public Collection<TransactionId> records() {
    return List.of();
  }

  @Override
  public @Nullable List<Long> participants(TransactionId transaction) {
    return null;
  }

  @Override
  public long revision(TransactionId transaction) {
    return 0;
  }

  @Override
  public boolean hasOutcomes() {
    return hasOutcomes;
  }
}
