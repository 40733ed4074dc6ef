package io.concordkv.node.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class SweepRoundsTest {
  private final TreeSet<Long> busy = new TreeSet<>();
  private final SweepRounds<Long> rounds = new SweepRounds<>(id -> !busy.contains(id));

  private void add(long count) {
    for (long id = 1; id <= count; id++) {
      rounds.add(id, id);
    }
    rounds.next();
  }

  @Test
  void eachIdleShardHasOneTurnInAllParts() {
    add(100);
    var seen = new ArrayList<Long>();
    for (int i = 0; i < SweepRounds.PARTS; i++) {
      var due = rounds.next();
      assertThat(due).hasSizeBetween(3, 4);
      seen.addAll(due);
    }
    assertThat(seen).hasSize(100).doesNotHaveDuplicates();
  }

  @Test
  void aBusyShardHasEachTurnUntilItRests() {
    add(100);
    busy.add(42L);
    for (int i = 0; i < SweepRounds.PARTS; i++) {
      rounds.next();
    }
    for (int i = 0; i < SweepRounds.PARTS; i++) {
      assertThat(rounds.next()).contains(42L);
    }
    busy.clear();
    rounds.next();
    int turns = 0;
    for (int i = 0; i < SweepRounds.PARTS; i++) {
      turns += rounds.next().contains(42L) ? 1 : 0;
    }
    assertThat(turns).isEqualTo(1);
  }

  @Test
  void aRemovedShardHasNoTurn() {
    busy.add(2L);
    add(2);
    rounds.remove(1);
    rounds.remove(2);
    for (int i = 0; i < SweepRounds.PARTS; i++) {
      assertThat(rounds.next()).isEmpty();
    }
  }
}
