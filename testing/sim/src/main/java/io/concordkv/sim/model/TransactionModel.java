package io.concordkv.sim.model;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.Span;
import io.concordkv.node.command.Command;
import io.concordkv.node.intent.KeptRecords;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The steps of transactions over several shards, as one shard applies them to the [ApiModel]. Each
/// change searches all intents, where a replica has an index of locks.
final class TransactionModel {
  private final ApiModel keys;
  private final Map<TransactionId, Operation.GuardedCommit> intents = new LinkedHashMap<>();
  private final Map<TransactionId, List<Long>> records = new LinkedHashMap<>();
  private final Map<TransactionId, List<Operation>> prepared = new HashMap<>();
  private final Map<Bytes, Decision> decisions = new HashMap<>();

  /// The outcome of an idempotency key.
  ///
  /// @param index the index of the entry that decided it
  private record Decision(long index, boolean committed) {}

  /// Keys that an operation reads or writes.
  private record Access(Span span, boolean writes) {
    boolean excludes(Access other) {
      return (writes || other.writes) && overlap(span, other.span);
    }
  }

  TransactionModel(ApiModel keys) {
    this.keys = keys;
  }

  /// The transactions whose keys are locked.
  Set<TransactionId> intents() {
    return Set.copyOf(intents.keySet());
  }

  /// The committed transactions that other shards may not have resolved: records and their copies.
  Set<TransactionId> records() {
    return records.keySet().stream()
        .filter(id -> !id.equals(KeptRecords.fence(id.number())))
        .collect(Collectors.toUnmodifiableSet());
  }

  /// A transaction that excludes `change`, which is no step of a transaction. Returns null if there
  /// is none.
  @Nullable TransactionId holder(Mutation change) {
    return holder(null, change);
  }

  /// @param refusal the reason why the user or an alarm forbids the part of the step, or null if it
  ///   is allowed
  StepResult apply(Command.TransactionStep step, long index, @Nullable ErrorCode refusal) {
    return switch (step) {
      case Command.Prepare(var transaction, _, var part) -> {
        if (intents.containsKey(transaction)) {
          yield done();
        }
        var obstacle = obstacle(transaction, part, refusal);
        if (obstacle == null) {
          intents.put(transaction, withSums(part));
          prepared.put(transaction, withSums(part).success());
        }
        yield obstacle == null ? done() : obstacle;
      }
      case Command.Decide decide -> decide(decide, index, refusal);
      case Command.Resolve(var transaction, var committed) -> {
        var part = intents.remove(transaction);
        if (part != null && committed) {
          write(part);
        }
        yield done();
      }
      case Command.Forget(var transactions, var keysUpTo) -> {
        transactions.forEach(records::remove);
        decisions.values().removeIf(decision -> decision.index <= keysUpTo);
        yield done();
      }
    };
  }

  private StepResult decide(Command.Decide decide, long index, @Nullable ErrorCode refusal) {
    if (KeptRecords.isKept(decide.participants())) {
      records.put(decide.transaction(), decide.participants());
      return done();
    }
    var key = decide.idempotencyKey();
    var known = decisions.get(key);
    if (known != null) {
      return known.committed ? new StepResult.CommittedEarlier() : new StepResult.Failed(-1);
    }
    var obstacle =
        decide.abort()
            ? new StepResult.Failed(-1)
            : obstacle(decide.transaction(), decide.part(), refusal);
    if (obstacle == null) {
      remember(key, index, true);
      if (!decide.participants().isEmpty()) {
        records.put(decide.transaction(), decide.participants());
      }
      write(withSums(decide.part()));
      return done();
    }
    boolean isFinal = !(obstacle instanceof StepResult.Locked);
    if (isFinal && (decide.abort() || decide.resent())) {
      remember(key, index, false);
    }
    return obstacle;
  }

  /// The writes that a transaction has prepared, with the sums of its adds.
  List<Operation> prepared(TransactionId transaction) {
    return Objects.requireNonNull(prepared.get(transaction));
  }

  /// The clients add only to small numbers.
  private long sum(Addition add) {
    var pair = keys.at(add.key(), keys.revision());
    return add.delta() + (pair == null ? 0 : Long.parseLong(pair.value().toUtf8()));
  }

  private Operation.GuardedCommit withSums(Operation.GuardedCommit part) {
    var writes = new ArrayList<>(part.success());
    for (var condition : part.compares()) {
      var add = Addition.of(condition);
      if (add != null) {
        var sum = Bytes.of(Long.toString(sum(add)));
        boolean exists = keys.at(add.key(), keys.revision()) != null;
        writes.replaceAll(write ->
            write instanceof Operation.Put put && put.key().equals(add.key())
                ? new Operation.Put(
                    put.key(),
                    sum,
                    exists ? 0 : put.lease(),
                    false,
                    false,
                    exists || put.ignoreLease())
                : write);
      }
    }
    return new Operation.GuardedCommit(part.compares(), writes, List.of());
  }

  private void remember(Bytes key, long index, boolean committed) {
    if (!key.isEmpty()) {
      decisions.put(key, new Decision(index, committed));
    }
  }

  private StepResult done() {
    return new StepResult.Done(keys.revision());
  }

  private void write(Operation.GuardedCommit part) {
    var outcome = keys.apply(new Operation.GuardedCommit(List.of(), part.success(), List.of()));
    if (outcome instanceof Outcome.Rejected(var code)) {
      throw new IllegalStateException("a checked part fails: " + code);
    }
  }

  private @Nullable StepResult obstacle(
      TransactionId self, Operation.GuardedCommit part, @Nullable ErrorCode refusal) {
    if (refusal != null) {
      return new StepResult.Refused(refusal);
    }
    var holder = holder(self, part);
    if (holder != null) {
      return new StepResult.Locked(holder);
    }
    for (int i = 0; i < part.compares().size(); i++) {
      var add = Addition.of(part.compares().get(i));
      if (add != null && (sum(add) < add.min() || sum(add) > add.max())) {
        return new StepResult.Failed(i);
      }
      var condition = List.of(part.compares().get(i));
      var alone = new Operation.GuardedCommit(condition, List.of(), List.of());
      if (!keys.holds(alone, keys.revision())) {
        return new StepResult.Failed(i);
      }
    }
    var error = keys.error(withSums(part));
    return error == null ? null : new StepResult.Refused(error);
  }

  private @Nullable TransactionId holder(@Nullable TransactionId self, Mutation change) {
    var accesses = new ArrayList<Access>();
    add(change, accesses);
    for (var intent : intents.entrySet()) {
      var locks = new ArrayList<Access>();
      add(intent.getValue(), locks);
      boolean excludes =
          locks.stream().anyMatch(lock -> accesses.stream().anyMatch(lock::excludes))
              || (change instanceof Mutation.RevokeLease(var lease)
                  && usesLease(intent.getValue(), lease));
      if (excludes && !intent.getKey().equals(self)) {
        return intent.getKey();
      }
    }
    return null;
  }

  private static boolean usesLease(Operation.GuardedCommit part, long lease) {
    return part.success().stream()
        .anyMatch(write -> write instanceof Operation.Put put && put.lease() == lease);
  }

  /// Adds what `change` reads and writes. Both branches of a commit count.
  private void add(Mutation change, List<Access> to) {
    switch (change) {
      case Operation.Put put -> to.add(new Access(Span.of(put.key()), true));
      case Operation.DeleteRange delete -> to.add(new Access(delete.span(), true));
      case Operation.GuardedCommit commit -> {
        commit.compares().forEach(compare -> to.add(new Access(compare.span(), false)));
        commit.success().forEach(operation -> addOperation(operation, to));
        commit.failure().forEach(operation -> addOperation(operation, to));
      }
      case Mutation.RevokeLease(var lease) ->
          keys.leaseKeys(lease, keys.revision())
              .forEach(key -> to.add(new Access(Span.of(key), true)));
      case Mutation.GrantLease _, Mutation.Compact _ -> {}
    }
  }

  private void addOperation(Operation operation, List<Access> to) {
    switch (operation) {
      case Operation.Range(var query) -> {
        // Pending writes get a later revision than an old one.
        if (query.revision() <= 0) {
          to.add(new Access(query.span(), false));
        }
      }
      case Operation.Put put -> add(put, to);
      case Operation.DeleteRange delete -> add(delete, to);
      case Operation.GuardedCommit commit -> add(commit, to);
    }
  }

  private static boolean overlap(Span one, Span other) {
    return !one.isEmpty() && !other.isEmpty() && begins(one, other) && begins(other, one);
  }

  /// Whether `one` begins before the end of `other`.
  private static boolean begins(Span one, Span other) {
    var end = other.upper();
    return end == null || one.key().compareTo(end) < 0;
  }
}
