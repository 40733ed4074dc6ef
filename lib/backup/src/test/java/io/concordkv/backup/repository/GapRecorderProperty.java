package io.concordkv.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A time in a gap must never look restorable, however gaps are joined.
final class GapRecorderProperty {
  private static final int SHARDS = 20;

  /// @param shard 0: all
  private record Added(long from, long to, long shard) {}

  @Test
  void joined_gaps_include_each_added_one() {
    Gen.check(100, gen -> once(gen, 40, 6));
  }

  @Test
  void beyond_their_limit_the_nearest_gaps_are_joined() {
    Gen.check(2, gen -> assertThat(once(gen, 700, 1000)).hasSize(500));
  }

  private static List<BackupIndex.Gap> once(Gen gen, int steps, int maxDistance) {
    var recorder = new GapRecorder(List.of(), ShardPositions.NONE, 0);
    var added = new ArrayList<Added>();
    long now = 10;
    for (int step = 0; step < steps; step++) {
      now += gen.below(maxDistance);
      var gap = new Added(now - gen.between(1, 10), now, gen.below(SHARDS));
      if (gap.shard == 0) {
        recorder.addForAll(gap.from, gap.to);
      } else {
        recorder.surveyed(gap.shard, gap.from, gap.to);
      }
      added.add(gap);
      if (step < 40 || step == steps - 1) {
        compare(recorder.gaps(), added);
      }
    }
    assertThat(recorder.takeCauses()).hasSize(Math.min(steps, 500));
    return recorder.gaps();
  }

  private static void compare(List<BackupIndex.Gap> gaps, List<Added> added) {
    for (int i = 1; i < gaps.size(); i++) {
      assertThat(gaps.get(i).fromMillis()).isGreaterThanOrEqualTo(gaps.get(i - 1).toMillis());
    }
    assertThat(added).allMatch(each -> gaps.stream().anyMatch(gap -> includes(gap, each)));
    assertThat(gaps)
        .as("a gap has the bounds of added ones")
        .allMatch(gap -> added.stream().anyMatch(each -> each.from == gap.fromMillis()))
        .allMatch(gap -> added.stream().anyMatch(each -> each.to == gap.toMillis()));
  }

  private static boolean includes(BackupIndex.Gap gap, Added added) {
    return gap.fromMillis() <= added.from
        && added.to <= gap.toMillis()
        && (gap.shards().isEmpty() || gap.shards().contains(added.shard));
  }
}
