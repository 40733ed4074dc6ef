package io.concordkv.client.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.Seeds;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// A budget is a purse of at most 100 coins: a success adds one, and a second copy costs ten.
final class HedgeBudgetProperty {
  @Test
  void second_copies_are_allowed_as_by_a_purse() {
    for (int seed : Seeds.upTo(50)) {
      var random = new SplittableRandom(seed);
      var budget = new HedgeBudget();
      int coins = 100;
      for (int step = 0; step < 500; step++) {
        if (random.nextInt(1 + seed % 16) == 0) {
          assertThat(budget.take()).as("seed %d, step %d", seed, step).isEqualTo(coins >= 10);
          coins -= coins >= 10 ? 10 : 0;
        } else {
          budget.succeeded();
          coins = Math.min(100, coins + 1);
        }
      }
    }
  }
}
