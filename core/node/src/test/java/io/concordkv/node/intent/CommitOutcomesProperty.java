package io.concordkv.node.intent;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// The ring of outcomes equals a map after each step, while it wraps, grows and shrinks.
final class CommitOutcomesProperty {
  private static final int KEYS = 80;

  private record Outcome(long index, boolean committed, @Nullable Long sum, int fingerprint) {}

  private static Bytes key(int number) {
    return new ByteWriter().u64(number % 8).u64(number / 8).finish();
  }

  @Test
  void outcomes_equal_those_of_a_map() {
    RareCases.check(40, CommitOutcomesProperty::once);
  }

  private static void once(Gen gen, RareCases cases) {
    var outcomes = new CommitOutcomes();
    var model = new HashMap<Bytes, Outcome>();
    int firstSum = gen.below(100);
    long index = 1;
    for (int step = 0; step < 200; step++) {
      int capacity = outcomes.capacity();
      var key = key(gen.below(KEYS));
      if (gen.oneIn(15)) {
        long upTo = index - gen.below(30);
        outcomes.removeUpTo(upTo);
        model.values().removeIf(each -> each.index <= upTo);
      } else if (!model.containsKey(key)) {
        index += gen.below(2);
        var sum = step >= firstSum && gen.flag() ? Long.valueOf(gen.anyLong()) : null;
        var added = new Outcome(index, gen.flag(), sum, gen.below(3));
        outcomes.add(key, index, added.committed, sum, added.fingerprint);
        model.put(key, added);
      }
      cases.cover("growth with sums", outcomes.capacity() > capacity && step > firstSum + 30);
      cases.cover("shrinking", outcomes.capacity() < capacity && !model.isEmpty());
      compare(outcomes, model);
    }
  }

  private static void compare(CommitOutcomes outcomes, Map<Bytes, Outcome> model) {
    assertThat(outcomes.size()).isEqualTo(model.size());
    assertThat(outcomes.capacity()).isLessThanOrEqualTo(Math.max(16, 4 * model.size()));
    model.values().stream()
        .mapToLong(Outcome::index)
        .min()
        .ifPresent(oldest -> assertThat(outcomes.oldest()).isEqualTo(oldest));
    var found = new HashMap<Bytes, Outcome>();
    for (int number = 0; number < KEYS; number++) {
      var key = key(number);
      var committed = outcomes.find(key);
      // Only a key with the fingerprint 2 belongs to another commit than 1, and the reverse.
      int fingerprint = (outcomes.isOfOther(key, 1) ? 2 : 0) + (outcomes.isOfOther(key, 2) ? 1 : 0);
      if (committed != null || fingerprint != 0 || outcomes.isOfOther(key, 0)) {
        long index = model.containsKey(key) ? model.get(key).index : 0;
        found.put(
            key,
            new Outcome(index, Objects.requireNonNull(committed), outcomes.sum(key), fingerprint));
      }
    }
    assertThat(found).isEqualTo(model);
  }
}
