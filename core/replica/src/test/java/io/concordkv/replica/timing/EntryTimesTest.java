package io.concordkv.replica.timing;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.concordkv.base.Bytes;
import io.concordkv.raft.Entry;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EntryTimesTest {
  private final EntryTimes times = new EntryTimes();

  /// Entries up to this index.
  private static List<Entry> entries(long last) {
    return List.of(new Entry(last, 1, Entry.Kind.COMMAND, Bytes.EMPTY));
  }

  @Test
  void each_step_has_its_own_time() {
    times.appended(entries(5), 100);
    times.appended(entries(9), 200);
    times.durable(entries(5), 110);
    times.committed(5, 150);
    times.committed(9, 230);
    times.durable(entries(9), 300);

    assertThat(times.steps(4, 160)).isEqualTo(new WriteSteps(100, 10, 40, 10));
    assertThat(times.steps(9, 400))
        .as("committed by others before this disk has the entry")
        .isEqualTo(new WriteSteps(200, 30, 0, 170));
  }

  @Test
  void a_group_with_few_entries_needs_few_bytes() {
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    var first = entries(1);
    times.appended(first, 1); // loads the classes
    long before = threads.getCurrentThreadAllocatedBytes();

    new EntryTimes().appended(first, 1);

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(1_000);
  }

  @Test
  void old_entries_are_unknown() {
    for (int i = 1; i <= 10_000; i++) {
      times.appended(entries(i), i);
      times.durable(entries(i), i);
      times.committed(i, i);
    }
    assertThat(times.steps(10_000, 10_010)).isEqualTo(new WriteSteps(10_000, 0, 0, 10));
    assertThat(times.steps(20_000, 10_010)).isEqualTo(new WriteSteps(10_010, 0, 0, 0));
  }
}
