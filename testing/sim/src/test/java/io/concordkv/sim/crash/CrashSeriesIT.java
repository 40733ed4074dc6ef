package io.concordkv.sim.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Some runs of `make crash`.
final class CrashSeriesIT {
  /// The engines on disk: one acknowledges durable writes, the other one all writes at once.
  private static final long[] SEEDS = {1, 3};

  @TempDir Path directory;

  @Tag("long")
  @Test
  void a_killed_process_loses_no_acknowledged_data() {
    long acknowledged = 0;
    for (long seed : SEEDS) {
      acknowledged += CrashSeries.run(seed, directory).acknowledged();
    }
    assertThat(acknowledged).isPositive();
  }

  /// The check notices a planted failure.
  @Test
  void a_lost_or_partial_operation_is_noticed() {
    long seed = 1;
    while (!CrashRunOptions.draw(seed).acknowledgesDurable()) {
      seed++;
    }
    var setup = CrashRunOptions.draw(seed);
    // The content after each deed; the last one changes something, and so does the one before it.
    var contents = new ArrayList<TreeMap<Bytes, Bytes>>(List.of(new TreeMap<>()));
    int last = 0;
    while (last < 20 || !allDiffer(contents.subList(last - 2, last + 1))) {
      var next = new TreeMap<>(contents.get(last++));
      WriterOperation.of(seed, 0, last).apply(0, next);
      contents.add(next);
    }
    int deeds = last;
    var there = contents.get(deeds);
    acknowledged(setup, deeds).found(there);
    acknowledged(setup, deeds - 1).found(there);
    assertThatThrownBy(() -> acknowledged(setup, deeds).found(contents.get(deeds - 1)))
        .isInstanceOf(CrashFailure.class)
        .hasMessageContaining("thread 0");
    assertThatThrownBy(() -> acknowledged(setup, deeds - 2).found(there))
        .isInstanceOf(CrashFailure.class);
    there.pollFirstEntry();
    assertThatThrownBy(() -> acknowledged(setup, deeds).found(there))
        .isInstanceOf(CrashFailure.class);
  }

  private static boolean allDiffer(List<? extends Map<Bytes, Bytes>> contents) {
    return new HashSet<>(contents).size() == contents.size();
  }

  private static AllowedKeyStates acknowledged(CrashRunOptions setup, long deeds) {
    var expected = new AllowedKeyStates(setup, 0);
    expected.begins();
    for (long number = 1; number <= deeds; number++) {
      expected.done(number, WriterOperation.of(setup.seed(), 0, number).kind());
    }
    return expected;
  }
}
