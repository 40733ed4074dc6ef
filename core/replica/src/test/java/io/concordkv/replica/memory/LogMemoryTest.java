package io.concordkv.replica.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.Entry;
import io.concordkv.raft.HardState;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.raft.consensus.RaftNode;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Two groups that share the memory for Raft entries.
final class LogMemoryTest {
  private static final List<Entry> ENTRIES =
      LongStream.rangeClosed(1, 4)
          .mapToObj(index -> new Entry(index, 1, Entry.Kind.COMMAND, Bytes.EMPTY))
          .toList();

  private final MemoryBudget budget = MemoryBudget.ofHeap(64 << 20);
  private final long appliedLimit = budget.guaranteedBytes(MemoryUse.LOG);
  private final LogMemory memory = new LogMemory(budget);
  private final Member one = member();
  private final Member other = member();

  private record Member(RaftNode raft, CatchUpWindow window, LogMemory.Group group) {
    void apply(int index, long bytes) {
      var _ = window.add(List.of(ENTRIES.get(index - 1)), bytes);
      group.countApplied();
    }
  }

  private Member member() {
    var start = new SnapshotMark(LogPosition.START, Configuration.of(List.of(1L, 2L, 3L)));
    var raft =
        new RaftNode(
            RaftConfig.of(1), new SplittableRandom(1), start, ENTRIES, new HardState(1, 0, 4), 4);
    var window = new CatchUpWindow(100, Long.MAX_VALUE, 0);
    return new Member(raft, window, memory.add(raft, window));
  }

  private List<Long> firstEntries() {
    return List.of(one.raft.status().first(), other.raft.status().first());
  }

  @Test
  void the_group_that_was_idle_longest_drops_its_oldest_applied_entries() {
    long third = appliedLimit / 3;
    one.apply(1, third);
    other.apply(1, third);
    one.apply(2, third);
    assertThat(firstEntries()).containsExactly(1L, 1L);

    one.apply(3, third);
    assertThat(firstEntries()).containsExactly(1L, 2L);
    other.apply(2, third);
    assertThat(firstEntries()).containsExactly(2L, 2L);

    one.group.close();
    one.apply(4, appliedLimit);
    other.apply(3, 2 * third);
    assertThat(firstEntries()).containsExactly(2L, 2L);
  }

  @Test
  void at_the_limit_only_a_group_with_few_entries_may_propose() {
    long limit = budget.limitBytes(MemoryUse.LOG) - appliedLimit;
    assertThat(one.group.admits(limit)).isTrue();

    assertThat(one.group.admits(1)).isFalse();
    assertThat(other.group.admits(limit / 8)).isTrue();
    assertThat(other.group.admits(1)).isFalse();

    one.group.close();
    assertThat(memory.unappliedBytes()).isEqualTo(limit / 8);
    assertThat(other.group.admits(1)).isTrue();
  }
}
