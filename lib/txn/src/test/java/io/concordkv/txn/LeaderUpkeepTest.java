package io.concordkv.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.mvcc.Operation;
import io.concordkv.testkit.Gen;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// The leader's work that begins only after minutes, or with thousands of transactions.
final class LeaderUpkeepTest implements TransactionState {
  private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

  private final Set<TransactionId> intents = new HashSet<>();
  private long index;
  private boolean hasOutcomes = true;

  /// A key that expires early lets a resent commit apply twice.
  @Test
  void idempotency_keys_expire_after_15_to_17_minutes() {
    Gen.check(
        50,
        gen -> {
          var retention = new OutcomeRetention(this);
          var appliedNanos = new TreeMap<Long, Long>();
          long now = gen.anyLong();
          for (int step = 0; step < 400; step++) {
            now += gen.below(3) * MINUTE / 4;
            if (gen.oneIn(step % 100 < 50 ? 2 : 40)) {
              appliedNanos.put(++index, now);
            }
            hasOutcomes = !appliedNanos.isEmpty();
            var expired = appliedNanos.headMap(retention.expired(now), true);
            for (long nanos : expired.values()) {
              assertThat(now - nanos).isGreaterThanOrEqualTo(15 * MINUTE);
            }
            expired.clear();
            for (long nanos : appliedNanos.values()) {
              assertThat(now - nanos).isLessThan(17 * MINUTE);
            }
          }
        });
  }

  @Test
  void each_of_many_orphaned_intents_gets_its_query() {
    LongStream.range(0, 2500).forEach(number -> intents.add(new TransactionId(1, 1, number)));
    var recovery = new IntentRecovery(this);
    assertThat(recovery.due(0)).isEmpty();
    for (int size : List.of(1000, 1000, 500)) {
      var due = recovery.due(MINUTE);
      assertThat(due).hasSize(size);
      due.forEach(intents::remove);
    }
    assertThat(intents).isEmpty();
  }

  @Override
  public long appliedTerm() {
    return 1;
  }

  @Override
  public long appliedIndex() {
    return index;
  }

  @Override
  public @Nullable TransactionId holder(
      Predicate<TransactionId> ignored, Operation.GuardedCommit part) {
    return null;
  }

  @Override
  public long excludedChanges() {
    return 0;
  }

  @Override
  public boolean hasIntent(TransactionId transaction) {
    return intents.contains(transaction);
  }

  @Override
  public @Nullable TransactionRank rank(TransactionId transaction) {
    return null;
  }

  @Override
  public Collection<TransactionId> intents() {
    return intents;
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
