package io.concordkv.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RepetitionsTest {
  @Test
  void the_samples_of_successive_commits_have_each_case_once_and_none_is_empty() {
    for (int size = 1; size <= 12; size++) {
      var cases = IntStream.range(0, size).boxed().toList();
      var all = new ArrayList<Integer>();
      for (int commit = -2; commit < Math.min(4, size) - 2; commit++) {
        var sample = Repetitions.sample(4, cases, commit);
        assertThat(sample).hasSizeBetween(1, Math.ceilDiv(size, 4));
        all.addAll(sample);
      }
      assertThat(all).containsExactlyInAnyOrderElementsOf(cases);
    }
  }
}
