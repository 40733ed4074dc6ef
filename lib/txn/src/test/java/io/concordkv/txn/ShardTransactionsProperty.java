package io.concordkv.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.testkit.Gen;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Transactions are atomic, idempotent and strictly serializable, though messages are lost and
/// leaders change. Each rule of the protocol is necessary: without it, some run fails.
@Tag("heavy")
final class ShardTransactionsProperty {
  private static final int RUNS = 20;
  private static final int MANY_RUNS = 100;

  /// The rarest failure occurs in one of twenty runs.
  private static final int MAX_BROKEN_RUNS = 400;

  @Test
  void all_rules_together_keep_every_promise() {
    checkAllRules(RUNS);
  }

  @Tag("long")
  @Test
  void all_rules_together_keep_every_promise_in_many_runs() {
    checkAllRules(MANY_RUNS);
  }

  private static void checkAllRules(int runs) {
    var commits = new int[1];
    Gen.check(
        runs,
        gen -> {
          var run = new ModelRun(gen.seed()).run();
          assertThat(run.violations).isEmpty();
          commits[0] += run.commits();
        });
    assertThat(commits[0]).isPositive();
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void a_missing_rule_is_noticed(BrokenRule rule) {
    int seed = 1;
    while (seed < MAX_BROKEN_RUNS && new ModelRun(seed, rule).run().violations.isEmpty()) {
      seed++;
    }
    assertThat(seed).isLessThan(MAX_BROKEN_RUNS);
  }
}
