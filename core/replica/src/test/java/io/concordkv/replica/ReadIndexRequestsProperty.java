package io.concordkv.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.raft.Configuration;
import io.concordkv.raft.HardState;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.raft.consensus.RaftNode;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// A read that takes the index of an earlier round, or ends before its index is applied, is stale.
final class ReadIndexRequestsProperty {
  private static final int PATIENCE_TICKS = 4;

  /// A member without a leader. Its refusals show the tokens of the rounds.
  private static RaftNode raft() {
    var start = new SnapshotMark(LogPosition.START, Configuration.of(List.of(1L, 2L, 3L)));
    return new RaftNode(
        RaftConfig.of(1), new SplittableRandom(1), start, List.of(), HardState.START, 0);
  }

  @Test
  void each_read_ends_once_with_an_applied_index_of_a_round_that_began_after_it() {
    RareCases.check(100, ReadIndexRequestsProperty::run);
  }

  private static void run(Gen gen, RareCases cases) {
    var raft = raft();
    var requests = new ReadIndexRequests(raft, 100, PATIENCE_TICKS, 2L);
    // The commit index at the start of each read and round. It grows with each step.
    var open = new TreeSet<Long>();
    var rounds = new TreeMap<Long, Long>();
    var ended = new ArrayList<Map.Entry<Long, Long>>();
    long applied = 0;
    for (long committed = 1; committed <= 200; committed++) {
      long start = committed;
      switch (gen.weighted(3, 3, 3, 2, 2)) {
        case 0 -> {
          open.add(start);
          assertThat(requests.add(index -> ended.add(Map.entry(start, index)))).isTrue();
        }
        case 1 -> requests.ask();
        case 2 -> {
          long token = rounds.isEmpty() ? 0 : rounds.lastKey() - gen.weighted(3, 1);
          requests.answered(token, gen.oneIn(5) ? 0 : rounds.getOrDefault(token, 0L), applied);
        }
        case 3 -> requests.tick();
        default -> {
          applied = Math.max(applied, committed - gen.below(6));
          requests.applied(applied);
        }
      }
      while (raft.hasReady()) {
        var ready = raft.ready();
        ready.readStates().forEach(state -> rounds.put(state.token(), start));
        raft.persisted(ready);
      }
      for (var read : ended) {
        assertThat(open.remove(read.getKey())).isTrue();
        cases.cover("a timeout", read.getValue() == 0);
        cases.cover("a confirmation", read.getValue() > 0);
        if (read.getValue() > 0) {
          assertThat(read.getValue()).isBetween(read.getKey(), applied);
        }
      }
      ended.clear();
      assertThat(requests.idle()).isEqualTo(open.isEmpty());
    }
    requests.close();
    assertThat(ended)
        .containsExactlyInAnyOrderElementsOf(
            open.stream().map(read -> Map.entry(read, 0L)).toList());
  }

  @Test
  void a_full_queue_takes_reads_again_after_their_timeout() {
    var requests = new ReadIndexRequests(raft(), 100, 1, 1L);
    var results = new ArrayList<Long>();
    for (int i = 0; i < ReadIndexRequests.MAX_WAITING; i++) {
      var _ = requests.add(results::add);
    }
    assertThat(requests.add(results::add)).isFalse();

    requests.tick();

    assertThat(results).hasSize(ReadIndexRequests.MAX_WAITING);
    assertThat(Set.copyOf(results)).containsExactly(0L);
    assertThat(requests.add(results::add)).isTrue();
  }
}
