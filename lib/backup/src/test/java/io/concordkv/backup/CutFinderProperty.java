package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.copy.CutFinder;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Compares the finder with a search of all cuts. With a limit of one step, it merges old items as
/// early as it can.
final class CutFinderProperty {
  private static final int ITEMS = 40;

  @Test
  @Tag("scaled")
  void the_result_is_a_cut_and_without_a_limit_the_largest_one() {
    Gen.check(Repetitions.seeds(40, 400), gen -> run(gen, gen.flag()));
  }

  private static void run(Gen gen, boolean limited) {
    var finder = new CutFinder(positions(0, 0), limited ? 1 : Integer.MAX_VALUE);
    // For both shards, the position that each item needs in the other one.
    List<List<Integer>> needs = List.of(new ArrayList<>(), new ArrayList<>());
    var cut = positions(0, 0);
    while (needs.stream().anyMatch(each -> each.size() < ITEMS)) {
      int shard = gen.below(2);
      var own = needs.get(shard);
      for (int i = gen.between(1, 30); i > 0 && own.size() < ITEMS; i--) {
        own.add(gen.oneIn(6) ? 0 : gen.below(Math.min(ITEMS, own.size() + 8) + 1));
        var need = shard == 0 ? positions(0, own.getLast()) : positions(own.getLast(), 0);
        finder.add(shard + 1, new JournalItem.BaseEnd(own.size(), 0, 0, 1, need));
      }
      var next = finder.advance();
      assertThat(next.contains(cut)).as("the cut only grows").isTrue();
      cut = next;
      assertThat(isCut(needs, cut.of(1), cut.of(2))).as("%s is a cut", cut).isTrue();
      for (long first = cut.of(1); !limited && first <= needs.getFirst().size(); first++) {
        for (long second = cut.of(2); second <= needs.getLast().size(); second++) {
          if (isCut(needs, first, second)) {
            assertThat(cut).isEqualTo(positions(first, second));
          }
        }
      }
    }
    assertThat(cut).isEqualTo(positions(ITEMS, ITEMS));
  }

  private static boolean isCut(List<List<Integer>> needs, long first, long second) {
    return needs.getFirst().stream().limit(first).allMatch(need -> need <= second)
        && needs.getLast().stream().limit(second).allMatch(need -> need <= first);
  }

  private static ShardPositions positions(long first, long second) {
    return new ShardPositions(new TreeMap<>(Map.of(1L, first, 2L, second)));
  }
}
