package io.concordkv.node.intent;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Simulation;
import io.concordkv.txn.Priority;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Random steps of transactions and other changes. Two replicas reach the same state, though one
/// applies the entries one by one, restarts and receives snapshots. A key that a transaction has
/// locked exclusively changes only when the transaction ends.
final class StoredTransactionsProperty {
  private static final int STEPS = 150;

  private final List<Bytes> log = new ArrayList<>();

  /// The locked keys and their versions at that time, by transaction.
  private final TreeMap<Long, TreeMap<String, String>> locked = new TreeMap<>();

  @Test
  void replicas_agree_and_locks_hold() {
    Gen.check(60, gen -> new StoredTransactionsProperty().run(gen));
  }

  private void run(Gen gen) {
    var simulation = new Simulation(gen.seed()).withoutFaultSites();
    var one = new TestShard(simulation, "one");
    var other = new TestShard(simulation, "other");
    for (int i = 0; i < STEPS; i++) {
      var command = command(gen, i);
      var encoded = TestShard.encode(0, Principal.NOBODY, command);
      log.add(encoded);
      one.apply(List.of(encoded));
      follow(one, command);
      if (gen.oneIn(40)) {
        one.reopen(log);
      }
      if (gen.oneIn(10)) {
        other.apply(log.subList((int) other.index(), log.size()));
        assertThat(one.rowsOtherThan(other)).isEmpty();
      } else if (gen.oneIn(60)) {
        other.restore(one);
        assertThat(one.results).hasSizeGreaterThan(i);
      }
    }
    other.apply(log.subList((int) other.index(), log.size()));
    assertThat(one.rowsOtherThan(other)).isEmpty();
    assertThat(one.transactions().intents()).isEqualTo(other.transactions().intents());
  }

  private void follow(TestShard shard, Command command) {
    var result = shard.results.getLast();
    if (command instanceof Command.Prepare(var transaction, _, var part)
        && result instanceof StepResult.Done) {
      var keys = new TreeMap<String, String>();
      for (var write : part.success()) {
        if (write instanceof Operation.Put put) {
          var key = put.key().toUtf8();
          keys.put(key, version(shard, key));
        }
      }
      locked.putIfAbsent(transaction.number(), keys);
    } else if (command instanceof Command.Resolve(var transaction, _)) {
      locked.remove(transaction.number());
    }
    locked
        .values()
        .forEach(keys ->
            keys.forEach((key, version) -> assertThat(version(shard, key)).isEqualTo(version)));
  }

  private static String version(TestShard shard, String key) {
    return shard.keys().stream().filter(pair -> pair.startsWith(key + "=")).toList().toString();
  }

  private static Command command(Gen gen, int number) {
    var transaction = new TransactionId(3, 1, gen.below(8));
    var rank = new TransactionRank(Priority.NORMAL, number, 1, 1);
    return switch (gen.weighted(8, 4, 8, 1, 8, 2, 1, 1, 6)) {
      case 0 -> new Command.Prepare(transaction, rank, part(gen));
      case 1 -> {
        var key = new ByteWriter().u64(gen.below(20)).u64(7).finish();
        var participants = gen.flag() ? List.of(4L) : List.<Long>of();
        yield new Command.Decide(
            transaction, participants, key, gen.flag(), gen.oneIn(8), part(gen), false);
      }
      case 2 -> new Command.Resolve(transaction, gen.flag());
      case 3 -> new Command.Forget(List.of(transaction), gen.below(number + 1));
      case 4 -> new Command.Change(write(gen));
      case 5 -> new Command.Change(new Mutation.GrantLease(1 + gen.below(3), 60));
      case 6 -> new Command.Change(new Mutation.RevokeLease(1 + gen.below(3)));
      case 7 -> new Command.Change(new Mutation.Compact(gen.below(number + 1)));
      default -> new Command.Change(commit(gen));
    };
  }

  /// Its writes may be in either branch, and in a nested commit.
  private static Operation.GuardedCommit commit(Gen gen) {
    var operations = gen.oneIn(3) ? List.<Operation>of(commit(gen)) : writes(gen);
    return gen.flag()
        ? new Operation.GuardedCommit(List.of(compare(gen)), operations, List.of())
        : new Operation.GuardedCommit(List.of(compare(gen)), List.of(), operations);
  }

  private static Operation.GuardedCommit part(Gen gen) {
    var compares = gen.list(2, StoredTransactionsProperty::compare);
    return new Operation.GuardedCommit(compares, writes(gen), List.of());
  }

  private static Compare compare(Gen gen) {
    var target = gen.oneOf(Compare.Target.VERSION, Compare.Target.VALUE, Compare.Target.COUNT);
    return new Compare(span(gen), target, Compare.Result.LESS, 3, value(gen));
  }

  private static List<Operation> writes(Gen gen) {
    return gen.list(3, each -> (Operation) write(each));
  }

  private static Mutation write(Gen gen) {
    return gen.oneIn(6)
        ? new Operation.DeleteRange(span(gen), false)
        : new Operation.Put(
            key(gen), value(gen), gen.oneIn(4) ? 1 + gen.below(3) : 0, false, gen.oneIn(9), false);
  }

  private static Span span(Gen gen) {
    return gen.oneIn(3) ? new Span(key(gen), key(gen)) : Span.of(key(gen));
  }

  private static Bytes key(Gen gen) {
    return Bytes.of("k" + gen.below(12));
  }

  private static Bytes value(Gen gen) {
    return Bytes.of("v" + gen.below(100));
  }
}
