package io.concordkv.raft.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.raft.read.ReadRounds.Read;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class ReadRoundsProperty {
  @Test
  void a_round_has_the_reads_before_it_and_only_the_answers_to_its_own_context() {
    RareCases.check(100, ReadRoundsProperty::run);
  }

  private static void run(Gen gen, RareCases cases) {
    int limit = gen.between(1, 5);
    var rounds = new ReadRounds(gen.anyLong(), limit);
    var reads = new ArrayList<Read>();
    var contexts = new ArrayList<>(List.of(0L));
    var answered = new TreeSet<Long>();
    int inRound = 0;
    long current = 0;
    long index = 0;
    for (long step = 0; step < 100; step++) {
      long member = gen.between(1, 3);
      switch (gen.weighted(8, 6, 6, 1, 1)) {
        case 0 -> {
          boolean fits = reads.size() < limit;
          cases.cover("full during a round", !fits && inRound > 0 && inRound < limit);
          assertThat(rounds.add(member, step)).isEqualTo(fits);
          if (fits) {
            reads.add(new Read(member, step));
          }
        }
        case 1 -> {
          if (current != 0) {
            assertThat(rounds.index()).isEqualTo(index);
            assertThat(rounds.end()).isEqualTo(reads.subList(0, inRound));
            reads.subList(0, inRound).clear();
            inRound = 0;
            current = 0;
          } else if (!reads.isEmpty()) {
            index = step;
            current = rounds.begin(index);
            assertThat(current).isPositive().isNotIn(contexts);
            contexts.add(current);
            inRound = reads.size();
            answered.clear();
          }
        }
        case 2 -> {
          long context = gen.flag() ? contexts.getLast() : gen.oneOf(contexts);
          boolean counts = context != 0 && context == current && answered.add(member);
          assertThat(rounds.acknowledge(member, context)).isEqualTo(counts);
        }
        case 3 -> contexts.add(rounds.nextContext());
        default -> {
          assertThat(rounds.abandon()).isEqualTo(reads);
          reads.clear();
          inRound = 0;
          current = 0;
        }
      }
      assertThat(rounds.context()).isEqualTo(current);
      assertThat(rounds.waiting()).isEqualTo(reads.size() > inRound);
      assertThat(rounds.acknowledged(member)).isEqualTo(answered.contains(member));
    }
  }
}
