package io.concordkv.replica.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.raft.Entry;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CatchUpWindowProperty {
  private record Batch(int entries, long bytes) {}

  private static long bytes(List<Batch> batches) {
    return batches.stream().mapToLong(Batch::bytes).sum();
  }

  private static long entries(List<Batch> batches) {
    return batches.stream().mapToLong(Batch::entries).sum();
  }

  @Test
  void the_window_has_the_most_recent_batches_that_fit_both_limits() {
    Gen.check(100, CatchUpWindowProperty::run);
  }

  private static void run(Gen gen) {
    int maxEntries = gen.below(8);
    int maxBytes = gen.below(12);
    long last = gen.below(3);
    var window = new CatchUpWindow(maxEntries, maxBytes, last);
    var model = new ArrayList<Batch>();
    for (int step = 0; step < 60; step++) {
      long keptBytes = maxBytes;
      long start;
      if (gen.oneIn(15)) {
        last += gen.below(5);
        window.restart(last);
        model.clear();
        start = last;
      } else if (gen.oneIn(5)) {
        int dropped = gen.below(6);
        keptBytes = Math.max(0, bytes(model) - dropped);
        start = window.drop(dropped);
      } else {
        var entries = new ArrayList<Entry>();
        for (int left = gen.below(4); left > 0; left--) {
          entries.add(new Entry(++last, 1, Entry.Kind.COMMAND, Bytes.EMPTY));
        }
        int size = gen.between(1, 5);
        if (!entries.isEmpty()) {
          model.add(new Batch(entries.size(), size));
        }
        start = window.add(entries, size);
      }
      while (entries(model) > maxEntries || bytes(model) > keptBytes) {
        model.removeFirst();
      }
      assertThat(window.start()).isEqualTo(start).isEqualTo(last - entries(model));
      assertThat(window.bytes()).isEqualTo(bytes(model));
    }
  }
}
